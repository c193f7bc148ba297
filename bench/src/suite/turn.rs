//! One program's turn: the same work for Drover and for Nomad, on new servers.

use std::time::{Duration, Instant};

use anyhow::Context;

use super::{Plan, idle};
use crate::machine::Disk;
use crate::program::Program;
use crate::report::Figure;
use crate::{failover, latency, reading, register};

/// Registrations by one client.
const REGISTRATIONS: usize = 500;

pub(super) struct Turn {
    /// The version of Nomad that the server reports.
    pub(super) version: String,
    pub(super) figures: Vec<Figure>,
}

pub(super) async fn run(program: Program<'_>, plan: &Plan, disk: &Disk) -> anyhow::Result<Turn> {
    let size = std::fs::metadata(program.bin()).with_context(|| program.bin().display().to_string())?.len();
    let start = Instant::now();
    let single = program.start(&plan.dir, 1).await?;
    let started_ms = start.elapsed().as_secs_f64() * 1e3;
    let mut figures = vec![
        Figure::cost("size of the program", size as f64 / 1e6, "MB"),
        Figure::cost("cold start to leader, empty and durable", started_ms, "ms"),
    ];
    let own = single.get(0, "/v1/agent/self").await?;
    let version = own["member"]["Tags"]["build"].as_str().context("a server has a version")?.to_owned();

    let mut three = program.start(&plan.dir, 3).await?;
    single.await_formed().await;
    three.await_formed().await;
    figures.extend(idle::run(&single, &three).await);
    drop(single);

    let (leader, time) = (three.address(three.leader().await?), Duration::from_secs(plan.seconds));
    figures.extend(latency::run(&leader, REGISTRATIONS, disk).await?);
    let reads = reading::Plan { jobs: plan.jobs.get(), connections: 32, waiters: 500, time };
    figures.extend(reading::run(&leader, &reads).await?);
    figures.extend(register::run(&three.addresses(), 256, time).await?);
    // The faster program is left with more evaluations, so the leader is killed in a new cluster.
    drop(three);

    three = program.start(&plan.dir, 3).await?;
    three.await_formed().await;
    figures.push(failover::run(&mut three).await?);
    Ok(Turn { version, figures })
}
