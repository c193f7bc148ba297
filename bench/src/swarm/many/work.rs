//! Counts the work of a step for each allocation. Unlike its time, that does not depend on what shares the processors.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::ensure;

use crate::cpu_time::cpu_of;
use crate::report::{Figure, short};
use crate::swarm::fleet::Fleet;

/// The servers are at rest when they have written nothing for this long. The tables' writer may wait for 10 s.
const REST: Duration = Duration::from_secs(11);
/// What is counted, with its unit.
const COUNTS: [(&str, &str); 5] = [
    ("commands in the log", "commands"),
    ("evaluations", "evaluations"),
    ("rows that the leader writes", "rows"),
    ("data that the leader writes", "kB"),
    ("lists of allocations that are sent to nodes", "lists"),
];

/// The totals at the beginning of a step. Lists of servers begin with the leader.
pub(super) struct Work {
    leader: usize,
    /// The share of a core that each server took at rest before it had allocations, mostly for heartbeats.
    at_rest: Vec<f64>,
    used: Used,
    /// Of the leader, in the order of [`COUNTS`].
    counts: [f64; 5],
}

/// What the kernel has counted for each server. Unlike a request for metrics, reading it costs them nothing.
struct Used {
    time: Instant,
    seconds: Vec<f64>,
    written: Vec<f64>,
}

impl Work {
    pub(super) async fn begin(fleet: &Fleet) -> anyhow::Result<Work> {
        let leader = fleet.cluster.leader().await?;
        let at_rest = Used::at_last_write(fleet, leader).await.1;
        let counts = counts(fleet, leader).await?;
        Ok(Work { leader, at_rest, used: Used::now(fleet, leader), counts })
    }

    /// What the step has caused for each of `allocs` allocations that were `how`, such as placed. The next step then begins.
    pub(super) async fn for_each(
        &mut self,
        fleet: &Fleet,
        allocs: u64,
        how: &str,
    ) -> anyhow::Result<Vec<Figure>> {
        let ((used, at_rest), allocs) = (Used::at_last_write(fleet, self.leader).await, allocs as f64);
        ensure!(fleet.cluster.leader().await? == self.leader, "another server has become the leader");
        let elapsed = (used.time - self.used.time).as_secs_f64();
        let seconds = used.seconds.iter().zip(&self.used.seconds).zip(&self.at_rest);
        let times: Vec<_> = seconds
            .map(|((after, before), at_rest)| (after - before - at_rest * elapsed) * 1e6 / allocs)
            .collect();
        let before = std::mem::replace(&mut self.counts, counts(fleet, self.leader).await?);
        self.used = Used::now(fleet, self.leader);

        let time = |whose: &str, time| {
            Figure::cost(format!("{whose} CPU time for each {how} allocation"), time, "µs")
        };
        let afterwards = format!("afterwards it takes {} % of a core at rest", short(100.0 * at_rest[0]));
        let mut figures = vec![time("the leader's", times[0]).beside(afterwards)];
        figures.extend(times[1..].iter().copied().reduce(f64::max).map(|most| time("a follower's", most)));
        figures.extend(COUNTS.into_iter().zip(self.counts).zip(before).map(
            |(((what, unit), after), before)| {
                Figure::cost(
                    format!("{what}, for 1,000 {how} allocations"),
                    (after - before) * 1e3 / allocs,
                    unit,
                )
            },
        ));
        Ok(figures)
    }
}

impl Used {
    fn now(fleet: &Fleet, leader: usize) -> Used {
        let each = |read: fn(u32) -> Option<f64>| {
            let pids = (0..fleet.servers).map(|at| fleet.cluster.pid((leader + at) % fleet.servers));
            pids.map(|pid| pid.and_then(read).unwrap_or_default()).collect()
        };
        Used { time: Instant::now(), seconds: each(cpu_of), written: each(written_by) }
    }

    /// Waits until the servers are at rest. Also returns the share of a core that each has taken since the last write.
    async fn at_last_write(fleet: &Fleet, leader: usize) -> (Used, Vec<f64>) {
        let mut last = Used::now(fleet, leader);
        loop {
            tokio::time::sleep(Duration::from_millis(500)).await;
            let (now, time) = (Used::now(fleet, leader), last.time.elapsed());
            if now.written != last.written {
                last = now;
            } else if time >= REST {
                let seconds = now.seconds.iter().zip(&last.seconds);
                let shares = seconds.map(|(after, before)| (after - before) / time.as_secs_f64()).collect();
                return (last, shares);
            }
        }
    }
}

fn written_by(pid: u32) -> Option<f64> {
    let io = std::fs::read_to_string(format!("/proc/{pid}/io")).ok()?;
    io.lines().find_map(|line| line.strip_prefix("write_bytes: ")?.parse().ok())
}

async fn counts(fleet: &Fleet, leader: usize) -> anyhow::Result<[f64; 5]> {
    let metrics = fleet.cluster.get(leader, "/v1/metrics").await?;
    let metric = |kind: &str, name: &str, field: &str| {
        let found = metrics[kind].as_array().into_iter().flatten().find(|series| series["Name"] == name);
        found.and_then(|series| series[field].as_f64()).unwrap_or(0.0)
    };
    Ok([
        metric("Gauges", "nomad.state.index", "Value"),
        metric("Samples", "nomad.worker.invoke_scheduler", "Count"),
        metric("Counters", "nomad.raft.tables.rows_written", "Sum"),
        Used::now(fleet, leader).written[0] / 1e3,
        fleet.swarm.observations().counters.sets.load(Ordering::Relaxed) as f64,
    ])
}
