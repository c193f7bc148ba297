//! What a long queue of dispatched children costs the other jobs.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tests::cluster::Cluster;

use crate::report::Figure;
use crate::statistics::Times;

const CONNECTIONS: usize = 64;

#[derive(clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the agents' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Children that wait.
    #[arg(long, default_value_t = 100_000)]
    children: usize,
    /// Pairs of jobs, one in the cluster with the queue and one in a cluster without.
    #[arg(long, default_value_t = 100)]
    turns: usize,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    ensure!(plan.children > 0 && plan.turns > 0, "every number must be greater than zero");
    let (empty, full) = (
        Cluster::start(&plan.bin, &plan.dir, 1, 1).await?,
        Cluster::start(&plan.bin, &plan.dir, 1, 1).await?,
    );
    let mut parent = batch("parent");
    parent["Job"]["ParameterizedJob"] = json!({ "MaxRunning": 1 });
    // The first child finds no node, and so keeps the only place.
    parent["Job"]["Datacenters"] = json!(["nowhere"]);
    full.put(0, "/v1/jobs", &parent).await?;
    let began = Instant::now();
    try_join_all((0..CONNECTIONS).map(async |first| {
        for _ in (first..=plan.children).step_by(CONNECTIONS) {
            full.put(0, "/v1/job/parent/dispatch", &json!({})).await?;
        }
        anyhow::Ok(())
    }))
    .await?;
    let dispatch_ms = began.elapsed().as_secs_f64() * 1e3 / plan.children as f64;
    let (mut with, mut without) = (Vec::new(), Vec::new());
    for turn in 0..plan.turns {
        with.push(time_to_end(&full, turn).await?);
        without.push(time_to_end(&empty, turn).await?);
    }
    let [with, without] = [with, without].map(|all| Times::new(all).quantile(0.5).as_secs_f64() * 1e3);
    let what =
        format!("from a batch job's registration to its end, beside {} waiting children", plan.children);
    Ok(vec![
        Figure::cost(what, with, "ms").beside(format!("{without:.1} ms in a cluster without them")),
        Figure::cost(format!("time for each dispatch, over {CONNECTIONS} connections"), dispatch_ms, "ms"),
    ])
}

async fn time_to_end(cluster: &Cluster, turn: usize) -> anyhow::Result<Duration> {
    let (id, began) = (format!("job{turn}"), Instant::now());
    cluster.put(0, "/v1/jobs", &batch(&id)).await?;
    let mut index = 0;
    loop {
        let job = cluster.get(0, &format!("/v1/job/{id}?index={index}&wait=5s")).await?;
        if job["Status"] == "dead" {
            return Ok(began.elapsed());
        }
        ensure!(began.elapsed().as_secs() < 60, "{id} does not end");
        index = job["ModifyIndex"].as_u64().context("a job has an index")?;
    }
}

fn batch(id: &str) -> Value {
    let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" } });
    json!({ "Job": { "ID": id, "Type": "batch", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] } })
}
