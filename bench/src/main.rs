//! Load generator and benchmark suite. Each figure comes with a hardware baseline measured in the same run.
//!
//! `register`, `latency` and `reading` run against any address. `placing`, `packing` and `parse` need no server.
//! `suite` and `many` start servers of `--bin` on loopback. No timing is asserted.

// The same allocator as the `drover` binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

mod acl;
mod answers;
mod counts;
mod cpu_time;
mod failover;
mod latency;
mod logs;
mod machine;
mod mesh;
mod pages;
mod parse;
mod picture;
mod placing;
mod policies;
mod program;
mod queue;
mod reading;
mod regions;
mod register;
mod registrations;
mod relay;
mod report;
mod soak;
mod statistics;
mod suite;
mod swarm;
mod tasks;
mod volumes;
mod waking;
mod wire;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use clap::{Parser, Subcommand};

use crate::report::Report;

#[derive(Parser)]
#[command(about = "Benchmarks of Drover: figure, machine limit, ratio")]
struct Arguments {
    /// Writes the figures to this file as JSON.
    #[arg(long, global = true)]
    json: Option<PathBuf>,
    /// Draws the figures into this directory.
    #[arg(long, global = true)]
    pictures: Option<PathBuf>,
    #[command(subcommand)]
    what: Benchmark,
}

#[derive(Subcommand)]
enum Benchmark {
    /// Registration throughput: registrations per second over many connections.
    Register {
        /// HTTP addresses, comma-separated; connections are spread over them.
        #[arg(long, value_delimiter = ',', default_value = "http://127.0.0.1:4646")]
        addr: Vec<String>,
        /// Total number of connections.
        #[arg(long, default_value_t = 256)]
        connections: usize,
        /// Duration in seconds.
        #[arg(long, default_value_t = 10)]
        seconds: u64,
    },
    /// Write latency: sequential registrations from one client.
    Latency {
        /// HTTP address.
        #[arg(long, default_value = "http://127.0.0.1:4646")]
        addr: String,
        /// A directory on the servers' file system, for measuring the sync time.
        #[arg(long, default_value = ".")]
        dir: PathBuf,
        /// How many registrations.
        #[arg(long, default_value_t = 500)]
        count: usize,
    },
    /// Reads: one job, a page, the full list, and blocking queries woken by one write.
    Reading {
        /// HTTP address.
        #[arg(long, default_value = "http://127.0.0.1:4646")]
        addr: String,
        /// Number of jobs to register and list.
        #[arg(long, default_value_t = 10_000)]
        jobs: usize,
        /// Connections that read one job, or a page.
        #[arg(long, default_value_t = 32)]
        connections: usize,
        /// Blocking queries that wait for the write; the server's limit of connections has to allow them.
        #[arg(long, default_value_t = 500)]
        waiters: usize,
        /// How long each kind of read goes on, in seconds.
        #[arg(long, default_value_t = 5)]
        seconds: u64,
    },
    /// Placement rate: the scheduler alone, in this process.
    Placing {
        /// Numbers of nodes, comma-separated.
        #[arg(long, value_delimiter = ',', default_value = "1000,5000,10000,100000")]
        nodes: Vec<usize>,
        /// Number of existing allocations; a million takes about 4 GB.
        #[arg(long, default_value_t = 1_000_000)]
        allocs: usize,
    },
    /// Job file parsing and, with --bin, the run time of commands.
    Parse {
        /// A folder of files `*.nomad.hcl`.
        #[arg(long, default_value = "tests/jobspecs")]
        dir: PathBuf,
        /// The drover binary, for the time of `version` and `job status`.
        #[arg(long)]
        bin: Option<PathBuf>,
        /// HTTP address of an agent for `job status`. Default: a closed port.
        #[arg(long, requires = "bin")]
        addr: Option<String>,
    },
    /// Packing quality: the nodes needed for a stream of jobs of mixed sizes.
    Packing {
        /// How many jobs.
        #[arg(long, default_value_t = 20_000)]
        jobs: usize,
    },
    /// Large cluster: placing, memory, snapshot, restart, a drain and lost nodes, with simulated client agents.
    Many(swarm::Many),
    /// Task overhead: processes and containers on one client agent, compared with plain Docker.
    Tasks {
        /// The drover binary.
        #[arg(long)]
        bin: PathBuf,
        /// Parent of the temporary directory for the agents' data.
        #[arg(long, default_value = ".")]
        dir: PathBuf,
        /// Containers of one job.
        #[arg(long, default_value_t = 100)]
        containers: usize,
    },
    /// Pagination: list pages, filters and fuzzy search. Fills the cluster with jobs.
    Pages {
        /// HTTP address of an empty cluster.
        #[arg(long)]
        addr: String,
        /// Numbers of jobs, in ascending order.
        #[arg(long, value_delimiter = ',', default_value = "8000,80000")]
        jobs: Vec<usize>,
    },
    /// The web interface: page times, page sizes and many open pages, on simulated client agents.
    Ui(swarm::ui::Plan),
    /// Access control: CPU time per request with ACLs on and off.
    Acl(acl::Plan),
    /// Log shipping: lines a second, and the cost of silent tasks.
    Logs(logs::Plan),
    /// The service mesh: latency, throughput and memory of two proxies, beside HAProxy and Consul.
    Mesh(mesh::Plan),
    /// Registrations from end to end: the CPU time of whole servers and the rates, beside Nomad or another build.
    Registrations(registrations::Plan),
    /// Answers: CPU time for reads and event streams, beside another build.
    Answers(answers::Plan),
    /// Regions: the round trips of a request through another region, and the delay of replication.
    Regions(regions::Plan),
    /// Sentinel policies: CPU time per registration with twenty policies and with none.
    Policies(policies::Plan),
    /// CSI volumes: the start of a task, the loss of a node, and the cost of idle volumes.
    Volumes(volumes::Plan),
    /// Queues: what 100,000 waiting children cost another job.
    Queue(queue::Plan),
    /// Counts: what a registration, an allocation, a drain and a lost node cause in each process. Needs the quick build.
    Counts(counts::Plan),
    /// Soak test: server memory under an hour of constant load.
    Soak(soak::Plan),
    /// The full suite, on servers started on loopback; with --nomad, beside Nomad in alternating turns.
    Suite(suite::Plan),
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    let mut report = Report::default();
    match arguments.what {
        Benchmark::Register { addr, connections, seconds } => {
            report.add(register::run(&addr, connections, Duration::from_secs(seconds)).await?);
        }
        Benchmark::Latency { addr, dir, count } => {
            report.add(latency::run(&addr, count, &machine::disk(&dir)?).await?);
        }
        Benchmark::Reading { addr, jobs, connections, waiters, seconds } => {
            ensure!(
                jobs > 0 && connections > 0 && waiters > 0,
                "--jobs, --connections and --waiters must be greater than zero"
            );
            let plan = reading::Plan { jobs, connections, waiters, time: Duration::from_secs(seconds) };
            report.add(reading::run(&addr, &plan).await?);
        }
        Benchmark::Placing { nodes, allocs } => {
            report.add(placing::run(&nodes, allocs, Duration::from_secs(2))?)
        }
        Benchmark::Parse { dir, bin, addr } => report.add(parse::run(&dir, bin.as_deref(), addr.as_deref())?),
        Benchmark::Packing { jobs } => report.add([placing::pack(jobs)?]),
        Benchmark::Many(plan) => plan.run(&mut report).await?,
        Benchmark::Tasks { bin, dir, containers } => report.add(tasks::run(&bin, &dir, containers).await?),
        Benchmark::Pages { addr, jobs } => report.add(pages::run(&addr, &jobs).await?),
        Benchmark::Ui(plan) => report.add(swarm::ui::run(&plan).await?),
        Benchmark::Acl(plan) => report.add(acl::run(&plan).await?),
        Benchmark::Registrations(plan) => registrations::run(&plan, &mut report).await?,
        Benchmark::Answers(plan) => report.add(answers::run(&plan).await?),
        Benchmark::Mesh(plan) => report.add(mesh::run(&plan)?),
        Benchmark::Logs(plan) => report.add(logs::run(&plan).await?),
        Benchmark::Regions(plan) => report.add(regions::run(&plan).await?),
        Benchmark::Policies(plan) => report.add(policies::run(&plan).await?),
        Benchmark::Volumes(plan) => report.add(volumes::run(&plan).await?),
        Benchmark::Queue(plan) => report.add(queue::run(&plan).await?),
        Benchmark::Counts(plan) => counts::run(&plan).await?,
        Benchmark::Soak(plan) => report.add(soak::run(&plan).await?),
        Benchmark::Suite(plan) => suite::run(&plan, &mut report).await?,
    }
    if let Some(path) = arguments.json {
        report.write(&path)?;
    }
    if let Some(dir) = &arguments.pictures {
        report.draw(dir)?;
    }
    Ok(())
}
