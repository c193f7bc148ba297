//! Counts what one registration, allocation, drain and lost node cause in the leader, a follower and a client agent.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context;
use serde_json::{Value, json};
use tests::counts::Counted;
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};

const SERVERS: usize = 3;
const REGISTRATIONS: usize = 100;
const ALLOCS: usize = 40;
/// The servers write their tables within this time after a change.
const SETTLE: Duration = Duration::from_secs(12);

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The quick build of drover.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the agents' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
}

/// Prints the rows of the table in `contributing/costs.md`.
pub(crate) async fn run(plan: &Plan) -> anyhow::Result<()> {
    let counted = Counted::start(&plan.bin, &plan.dir, SERVERS, 2).await?;
    let (cluster, leader) = (&counted.cluster, counted.cluster.leader().await?);
    let nodes = cluster.get(leader, "/v1/nodes").await?;
    let path_of = |number: usize| {
        let mut nodes = nodes.as_array().into_iter().flatten();
        let node = nodes.find(|node| node["Name"] == format!("client{}", SERVERS + number));
        node.and_then(|node| Some(format!("/v1/node/{}", node["ID"].as_str()?))).context("the node is listed")
    };
    let (first, second) = (path_of(0)?, path_of(1)?);
    let admit = async |node: &str, eligibility: &str| {
        cluster.put(leader, &format!("{node}/eligibility"), &json!({ "Eligibility": eligibility })).await
    };
    admit(&second, "ineligible").await?;
    tokio::time::sleep(SETTLE).await;
    let mut table = Table { counted: &counted, leader, idle: Vec::new() };
    table.row("an idle second", SETTLE.as_secs() as usize, SERVERS, async { Ok(()) }).await?;

    let mut job = raw_exec("counted", "service", ALLOCS as u64, "/bin/sleep", &["600"]);
    job["Job"]["TaskGroups"][0]["Migrate"] = json!({ "MaxParallel": ALLOCS, "MinHealthyTime": "50ms" });
    let start =
        async { counted.register(leader, &job).await.and(summary_shows(&counted, leader, "Running").await) };
    table.row("an allocation", ALLOCS, SERVERS, start).await?;

    admit(&second, "eligible").await?;
    let drain = async {
        cluster.put(leader, &format!("{first}/drain"), &json!({ "DrainSpec": { "Deadline": 0 } })).await?;
        summary_shows(&counted, leader, "Complete").await
    };
    table.row("an allocation of a drained node", ALLOCS, SERVERS + 1, drain).await?;

    admit(&first, "eligible").await?;
    let lost = nix::unistd::Pid::from_raw(cluster.pid(SERVERS + 1).context("the agent runs")?.try_into()?);
    let lose = async {
        nix::sys::signal::kill(lost, nix::sys::signal::SIGSTOP)?;
        summary_shows(&counted, leader, "Lost").await?;
        tokio::time::sleep(SETTLE).await;
        Ok(nix::sys::signal::kill(lost, nix::sys::signal::SIGCONT)?)
    };
    table.row("an allocation of a lost node", ALLOCS, SERVERS, lose).await?;

    cluster.delete(leader, "/v1/job/counted").await?;
    tokio::time::sleep(SETTLE).await;
    let register = async {
        for number in 0..REGISTRATIONS {
            counted.register(leader, &unplaceable(&format!("job-{number}"))).await?;
        }
        Ok(())
    };
    table.row("a registration", REGISTRATIONS, SERVERS, register).await
}

/// Waits with blocking queries until all allocations have this status, and as many run.
async fn summary_shows(counted: &Counted, leader: usize, status: &str) -> anyhow::Result<()> {
    let mut index = json!(0);
    loop {
        let path = format!("/v1/job/counted/summary?index={index}");
        let summary =
            eventually("a new summary", async || counted.cluster.get(leader, &path).await.ok()).await;
        if [status, "Running"].iter().all(|status| summary["Summary"]["g"][status] == ALLOCS) {
            return Ok(());
        }
        index = summary["ModifyIndex"].clone();
    }
}

struct Table<'a> {
    counted: &'a Counted,
    leader: usize,
    /// What each process does in an idle second. It is taken off the later rows.
    idle: Vec<tests::counts::Counts>,
}

impl Table<'_> {
    /// `agent` is the client agent that is shown.
    async fn row(
        &mut self,
        what: &str,
        units: usize,
        agent: usize,
        work: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        let (before, began) = (self.written().await?, std::time::Instant::now());
        let work = async {
            work.await?;
            tokio::time::sleep(SETTLE).await;
            Ok(())
        };
        let mut counts = self.counted.during(units, work).await?;
        let seconds = began.elapsed().as_secs_f64() / units as f64;
        for (counts, idle) in counts.iter_mut().zip(&self.idle) {
            *counts = std::array::from_fn(|at| (counts[at] - idle[at] * seconds).max(0.0));
        }
        let after = self.written().await?;
        let [commands, evals] = [0, 1].map(|at| (after[at] - before[at]) / units as f64);
        let cells = [self.leader, (self.leader + 1) % SERVERS, agent].map(|number| {
            let [allocations, bytes, sleeps] = counts[number];
            format!("{allocations:.0}, {:.0} KiB, {sleeps:.0}", bytes / 1024.0)
        });
        println!("| {what} | {commands:.2} | {evals:.2} | {} |", cells.join(" | "));
        if self.idle.is_empty() {
            self.idle = counts;
        }
        Ok(())
    }

    /// The numbers of commands and of evaluations so far.
    async fn written(&self) -> anyhow::Result<[f64; 2]> {
        let get = async |path| self.counted.cluster.get(self.leader, path).await;
        let metrics = get("/v1/metrics").await?;
        let mut gauges = metrics["Gauges"].as_array().into_iter().flatten();
        let index =
            gauges.find(|gauge| gauge["Name"] == "nomad.state.snapshotIndex").map(|gauge| &gauge["Value"]);
        let evals = get("/v1/evaluations/count").await?["Count"].as_f64();
        index.and_then(Value::as_f64).zip(evals).map(Into::into).context("the leader tells its counts")
    }
}
