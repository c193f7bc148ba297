//! Counts the work of a step for each allocation. Unlike its time, that does not depend on what shares the processors.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::report::{Figure, short};
use crate::swarm::fleet::{Fleet, cpu_of};

/// The servers are at rest when they have stored nothing for this long.
const REST: Duration = Duration::from_secs(2);
const COUNTS: [&str; 5] = ["commands", "evaluations", "rows", "bytes written", "sets sent to nodes"];

/// The totals at one time.
pub(super) struct Work {
    /// Processor seconds of each server, the leader first.
    seconds: Vec<f64>,
    /// Of the leader, in the order of [`COUNTS`].
    counts: [f64; 5],
}

impl Work {
    /// Waits until the servers have done what follows from the last step.
    pub(super) async fn so_far(fleet: &Fleet) -> anyhow::Result<Work> {
        let mut work = Work::now(fleet).await?;
        loop {
            tokio::time::sleep(REST).await;
            let later = Work::now(fleet).await?;
            if later.counts[..3] == work.counts[..3] {
                return Ok(later);
            }
            work = later;
        }
    }

    async fn now(fleet: &Fleet) -> anyhow::Result<Work> {
        let leader = fleet.cluster.leader().await?;
        let metrics = fleet.cluster.get(leader, "/v1/metrics").await?;
        let metric = |kind: &str, name: &str, field: &str| {
            let found = metrics[kind].as_array().into_iter().flatten().find(|series| series["Name"] == name);
            found.and_then(|series| series[field].as_f64()).unwrap_or(0.0)
        };
        let pids: Vec<_> =
            (0..fleet.servers).filter_map(|at| fleet.cluster.pid((leader + at) % fleet.servers)).collect();
        let io = std::fs::read_to_string(format!("/proc/{}/io", pids[0]))?;
        let counts = [
            metric("Gauges", "nomad.state.index", "Value"),
            metric("Samples", "nomad.worker.invoke_scheduler", "Count"),
            metric("Counters", "nomad.raft.tables.rows_written", "Sum"),
            io.lines().find_map(|line| line.strip_prefix("write_bytes: ")?.parse().ok()).unwrap_or(0.0),
            fleet.swarm.observations().counters.sets.load(Ordering::Relaxed) as f64,
        ];
        Ok(Work { seconds: pids.into_iter().filter_map(cpu_of).collect(), counts })
    }

    /// What has been done since this, for each of `allocs` allocations that were `how`, such as placed.
    pub(super) async fn for_each(self, fleet: &Fleet, allocs: u64, how: &str) -> anyhow::Result<Figure> {
        let (after, allocs) = (Work::so_far(fleet).await?, allocs as f64);
        let mut times =
            after.seconds.iter().zip(self.seconds).map(|(after, before)| (after - before) * 1e6 / allocs);
        let what = format!("the leader's processor time for each {how} allocation");
        let figure = Figure::cost(what, times.next().unwrap_or(0.0), "µs");
        let followers = times.map(|time| format!("a follower {} µs", short(time)));
        let counts = COUNTS.iter().zip(after.counts).zip(self.counts);
        let counts = counts.map(|((name, after), before)| format!("{:.4} {name}", (after - before) / allocs));
        Ok(followers.chain(counts).fold(figure, Figure::beside))
    }
}
