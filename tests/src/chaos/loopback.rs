//! The processes level: real servers that talk through a proxy on loopback, simulated or real client agents for the
//! load, and one real client agent whose tasks must survive.

mod absence;
mod faults;

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Context;
use require::require_some;

use super::Step;
use super::health::{self, PAUSE, TIMEOUT};
use super::site::{FaultContext, Site};
use crate::cluster::{Cluster, Setup, Times};
use crate::fault::host::BadHosts;
use crate::fault::proxy::{End, Links};
use crate::invariant::Promise;
use crate::invariant::restarts::{self, Files, Start};
use crate::invariant::settled::Copies;
use crate::invariant::tasks::{self, Tasks};
use crate::swarm::{self, Swarm};
use crate::workload::http::Http;
use crate::workload::services;

/// Frequent snapshots and a short log, so that even short runs install snapshots.
const SERVER_LINES: &str = "  raft_snapshot_threshold = 400\n  raft_trailing_logs = 50\n";
/// An agent pauses for up to five seconds between its attempts to connect.
const TIMES: Times = Times { silent_ms: 3_000, away_ms: 15_000, ..Times::USUAL };
/// Number of log lines to show when a server exits.
const TAIL: usize = 15;

#[derive(Debug, Clone)]
pub struct Options {
    pub bin: PathBuf,
    /// The parent directory for the cluster's data.
    pub dir: PathBuf,
    pub servers: usize,
    /// How many simulated client agents.
    pub clients: usize,
    /// How many real client agents run the load's tasks. Only one of the two numbers may be above 0.
    pub nodes: usize,
    /// The bug that is planted in every process.
    pub planted: Option<String>,
    pub seed: u64,
    /// How many evaluations may wait for the scheduler before the servers hold new jobs back. 0 is the usual limit.
    pub backlog_max: usize,
}

/// Servers, proxies, agents.
pub struct Loopback {
    cluster: Cluster,
    servers: usize,
    agent: usize,
    hosts: Option<BadHosts>,
    swarm: Swarm,
    tasks: Tasks,
    planted: Option<String>,
    seed: u64,
    keep: PathBuf,
    links: Links,
}

impl Loopback {
    /// Starts the cluster and waits until it is ready.
    ///
    /// # Errors
    /// If the cluster is not ready in time.
    pub async fn start(options: &Options) -> anyhow::Result<Loopback> {
        let server_lines = format!("{SERVER_LINES}  eval_backlog_limit = {}\n", options.backlog_max);
        let setup = Setup { server_lines, times: TIMES, ..Setup::default() };
        let (links, mut cluster) =
            Cluster::prepare_behind_proxies(&options.bin, &options.dir, options.servers, setup).await?;
        let built = BadHosts::build(cluster.dir());
        let built = built.inspect_err(|why| println!("  no disk and clock faults: {why:#}"));
        let hosts = require_some("the library for disk and clock faults", built.ok());
        let environment = Environment { hosts: &hosts, planted: options.planted.as_deref() };
        for server in 0..options.servers {
            environment.spawn(&mut cluster, &links, server)?;
        }
        let agent = cluster
            .add_client_with(&format!("  node_pool = \"{}\"\n", tasks::POOL), &environment.of(None))?;
        links.assign(process(&cluster, agent)?, End::Clients);
        for _ in 0..options.nodes {
            let node = cluster.add_client_with("", &environment.of(None))?;
            links.assign(process(&cluster, node)?, End::Clients);
        }
        cluster.leader().await?;
        let swarm = Swarm::begin(swarm::Options {
            servers: cluster.reached_at(),
            agents: options.clients,
            cpu: 1_000,
            memory_mb: 2_048,
            seed: options.seed,
            ..swarm::Options::default()
        });
        cluster.await_ready_nodes(options.clients + options.nodes + 1).await?;
        let tasks = Tasks::begin(cluster.dir(), &Http::new()?, &cluster.addresses()).await?;
        let (servers, planted) = (options.servers, options.planted.clone());
        let (seed, keep) = (options.seed, options.dir.clone());
        Ok(Loopback { cluster, servers, agent, hosts, swarm, tasks, planted, seed, keep, links })
    }

    /// Starts an agent that does not run.
    fn spawn(&mut self, number: usize) -> anyhow::Result<()> {
        let environment = Environment { hosts: &self.hosts, planted: self.planted.as_deref() };
        if number < self.servers {
            return environment.spawn(&mut self.cluster, &self.links, number);
        }
        self.cluster.spawn_with(number, &pairs(&environment.of(None)))?;
        self.links.assign(process(&self.cluster, number)?, End::Clients);
        Ok(())
    }

    fn name(number: usize) -> String {
        format!("server{number}")
    }

    /// Waits until a server answers, or has ended.
    async fn started(&mut self, server: usize) -> Start {
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            if let Some(status) = self.cluster.ended(server) {
                return Start::Ended(status, self.tail(server));
            }
            if self.cluster.get(server, "/v1/agent/self").await.is_ok() {
                return Start::Answers;
            }
            tokio::time::sleep(PAUSE).await;
        }
        Start::Silent
    }

    /// Restarts a server on its existing data and checks the result. A server that refuses to start is wiped and
    /// started again.
    async fn start_again(
        &mut self,
        context: &FaultContext,
        server: usize,
        files: &Files,
    ) -> anyhow::Result<()> {
        self.spawn(server)?;
        let start = self.started(server).await;
        let runs = restarts::judge(&context.verdict, &Self::name(server), files, &start);
        // A server that is merely slow keeps its data.
        if runs || matches!(start, Start::Silent) {
            return Ok(());
        }
        self.cluster.kill(server)?;
        self.cluster.wipe(server)?;
        self.spawn(server)?;
        let fresh = self.started(server).await;
        restarts::judge(&context.verdict, &Self::name(server), &Files::Intact, &fresh);
        Ok(())
    }

    fn tail(&self, number: usize) -> String {
        let log = self.cluster.log(number);
        let lines: Vec<_> = log.lines().collect();
        lines[lines.len().saturating_sub(TAIL)..].join("\n")
    }
}

/// The load's processes whose working directory is below `dir`. A child that a shell has just forked is left out.
fn copies_below(dir: &Path) -> Copies {
    let name_of = |process: &Path| {
        std::fs::read_link(process.join("cwd")).ok().filter(|cwd| cwd.starts_with(dir))?;
        let words = std::fs::read_to_string(process.join("cmdline")).ok()?;
        words.split('\0').find_map(|word| word.strip_prefix(services::MARK)).map(str::to_owned)
    };
    let parent_of = |process: &Path| {
        let status = std::fs::read_to_string(process.join("status")).ok()?;
        Some(Path::new("/proc").join(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim()))
    };
    let mut copies = Copies::new();
    for process in std::fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path()) {
        if let Some(name) =
            name_of(&process).filter(|_| parent_of(&process).is_some_and(|up| name_of(&up).is_none()))
        {
            copies.entry(name).or_default().push(process.display().to_string());
        }
    }
    copies
}

/// The environment variables of the agent processes.
struct Environment<'a> {
    hosts: &'a Option<BadHosts>,
    planted: Option<&'a str>,
}

fn process(cluster: &Cluster, number: usize) -> anyhow::Result<u32> {
    cluster.pid(number).context("an agent that was started has a process")
}

fn pairs<'a>(owned: &'a [(&'static str, String)]) -> Vec<(&'static str, &'a str)> {
    owned.iter().map(|(name, value)| (*name, value.as_str())).collect()
}

impl Environment<'_> {
    fn of(&self, server: Option<usize>) -> Vec<(&'static str, String)> {
        let planted = self.planted.map(|bug| ("DROVER_PLANTED", bug.to_owned()));
        let bad = self.hosts.as_ref().zip(server);
        let bad = bad.map(|(hosts, server)| hosts.environment(&Loopback::name(server)));
        planted.into_iter().chain(bad.into_iter().flatten()).collect()
    }

    fn spawn(&self, cluster: &mut Cluster, links: &Links, server: usize) -> anyhow::Result<()> {
        cluster.spawn_with(server, &pairs(&self.of(Some(server))))?;
        links.assign(process(cluster, server)?, End::Server(server));
        Ok(())
    }
}

impl Site for Loopback {
    fn promises(&self) -> Vec<Promise> {
        // The nodes' timers are short here, and that promise is about the default ones.
        Promise::ALL.into_iter().filter(|promise| *promise != Promise::SlowIsNotDead).collect()
    }

    fn addresses(&self) -> Vec<String> {
        self.cluster.addresses()
    }

    async fn inject(&mut self, context: &FaultContext, step: &Step) -> anyhow::Result<()> {
        self.fault(context, step).await
    }

    async fn await_healthy(&mut self, context: &FaultContext) -> anyhow::Result<()> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            for server in 0..self.servers {
                if let Some(status) = self.cluster.ended(server) {
                    let start = Start::Ended(status, self.tail(server));
                    restarts::judge(&context.verdict, &Self::name(server), &Files::Intact, &start);
                    self.spawn(server)?;
                }
            }
            let Some(why) = health::unhealthy_reason(&context.http, &self.cluster.addresses()).await else {
                return Ok(());
            };
            if Instant::now() >= deadline {
                context
                    .verdict
                    .broken(Promise::ServerRestart, format!("not healthy after {TIMEOUT:?}: {why}"));
                return Ok(());
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn copies(&self) -> Copies {
        if self.swarm.is_empty() {
            return copies_below(self.cluster.dir());
        }
        let copies = self.swarm.observations().copies().into_iter();
        let describe =
            |copies: Vec<_>| copies.into_iter().map(|(id, node)| format!("{id} on {node}")).collect();
        copies.map(|(name, copies)| (name, describe(copies))).collect()
    }

    async fn check_tasks(&mut self, context: &FaultContext) {
        self.tasks.check(&context.verdict).await;
    }

    fn traces(&self) -> String {
        let copy = |number: usize| {
            let to =
                self.keep.join(format!("drover-chaos-{}-{}-{number}.log", std::process::id(), self.seed));
            std::fs::write(&to, self.cluster.log(number)).map(|()| to.display().to_string())
        };
        let kept: Vec<String> = (0..=self.agent).filter_map(|number| copy(number).ok()).collect();
        format!("logs are kept in {}", kept.join(", "))
    }
}
