//! CSI volumes: what one adds to a task's start, how soon it leaves a lost node, and what idle ones cost the leader.
//!
//! It needs root, because the plugin of the test suites mounts directories.

use std::cell::Cell;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup, Times};
use tests::csi::{Call, Storage, may_mount, user_job, volume};
use tests::eventually::{eventually, measured};

use crate::acl::thread_times_ns;
use crate::report::Figure;
use crate::statistics::median;

const PLUGIN: &str = "dirs";
const MODE: &str = "single-node-writer";
const CONNECTIONS: usize = 16;

#[derive(clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// The program `csi-plugin` of the package `tests`.
    #[arg(long)]
    plugin: PathBuf,
    /// Parent of the temporary directory for the agents' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Pairs of starts, one with a volume and one without.
    #[arg(long, default_value_t = 20)]
    turns: usize,
    /// Idle volumes.
    #[arg(long, default_value_t = 10_000)]
    volumes: usize,
    /// How long the idle leader is measured, with them and without.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    ensure!(plan.turns > 0 && plan.volumes > 0 && plan.seconds > 0, "every number must be greater than zero");
    ensure!(may_mount(), "the plugin needs the right to mount");
    let setup = Setup { times: Times::WATCHFUL, ..Setup::default() };
    let mut cluster = Cluster::start_with(&plan.bin, &plan.dir, 1, 2, &setup).await?;
    let storage = Storage::new(cluster.dir(), &plan.plugin)?;
    cluster.put(0, "/v1/jobs", &storage.plugin_job(PLUGIN, "monolith")).await?;
    cluster.until(0, &format!("/v1/plugin/csi/{PLUGIN}"), |plugin| plugin["NodesHealthy"] == 2).await;
    let start = start_of_a_task(&cluster, &storage, plan.turns).await?;
    let moved = loss_of_a_node(&mut cluster, &storage).await?;
    Ok(vec![start, moved, idle_volumes(&cluster, plan).await?])
}

async fn start_of_a_task(cluster: &Cluster, storage: &Storage, turns: usize) -> anyhow::Result<Figure> {
    let (mut with, mut without, mut of_plugin) = (Vec::new(), Vec::new(), Vec::new());
    for turn in 0..turns {
        let name = format!("start{turn}");
        create(cluster, &name).await?;
        let mut job = user_job(&name, &name, MODE, "true");
        let (all_ms, up) = (start_ms(cluster, &job).await?, storage.steps(&name));
        let plugin_ms = up.iter().take(3).map(|call| call.ended_us - call.began_us).sum::<i64>() as f64 / 1e3;
        with.push(all_ms - plugin_ms);
        of_plugin.push(plugin_ms);
        job["Job"]["ID"] = json!(format!("bare{turn}"));
        let group = &mut job["Job"]["TaskGroups"][0];
        (group["Volumes"], group["Tasks"][0]["VolumeMounts"]) = (Value::Null, Value::Null);
        without.push(start_ms(cluster, &job).await?);
    }
    let [with, without, of_plugin] = [with, without, of_plugin].map(median);
    let figure = Figure::cost(
        "from a registration to the start of a task with a volume, less the plugin's time",
        with,
        "ms",
    );
    Ok(figure.beside(format!("{without:.1} ms without a volume; the plugin takes {of_plugin:.1} ms")))
}

/// Runs the job and stops it. Returns the time from its registration to its task's start.
async fn start_ms(cluster: &Cluster, job: &Value) -> anyhow::Result<f64> {
    let path = format!("/v1/job/{}", job["Job"]["ID"].as_str().context("a job has an id")?);
    let (began_us, allocs) = (now_us(), format!("{path}/allocations"));
    cluster.put(0, "/v1/jobs", job).await?;
    let running = cluster.until(0, &allocs, |all| all[0]["ClientStatus"] == "running").await;
    let started = running[0]["TaskStates"]["main"]["Events"].as_array().and_then(|events| events.last());
    let started_ns = started.and_then(|event| event["Time"].as_i64()).context("the task has an event")?;
    cluster.delete(0, &path).await?;
    cluster.until(0, &allocs, |all| all[0]["ClientStatus"] == "complete").await;
    Ok((started_ns / 1000 - began_us) as f64 / 1e3)
}

async fn loss_of_a_node(cluster: &mut Cluster, storage: &Storage) -> anyhow::Result<Figure> {
    create(cluster, "moved").await?;
    cluster.put(0, "/v1/jobs", &user_job("moved", "moved", MODE, "true")).await?;
    let old =
        &cluster.until(0, "/v1/job/moved/allocations", |all| all[0]["ClientStatus"] == "running").await[0];
    let agent = if old["NodeName"] == "client1" { 1 } else { 2 };
    cluster.kill(agent)?;
    let node = format!("/v1/node/{}", old["NodeID"].as_str().context("an allocation has a node")?);
    // The time counts from the last question to which the node was not yet down.
    let up_us = Cell::new(now_us());
    measured("the node's loss", async || {
        let asked_us = now_us();
        let is_down = cluster.get(0, &node).await.is_ok_and(|node| node["Status"] == "down");
        up_us.set(if is_down { up_us.get() } else { asked_us });
        is_down
    })
    .await?;
    let is_elsewhere = |call: &Call| call.call == "Attach" && old["NodeName"] != call.node;
    let attached =
        eventually("the next attach", async || storage.steps("moved").into_iter().find(is_elsewhere)).await;
    let ms = (attached.ended_us - up_us.get()) as f64 / 1e3;
    // An isolated task would outlive the cluster, so both nodes have to stop theirs.
    cluster.spawn(agent)?;
    cluster.delete(0, "/v1/job/moved").await?;
    let unstaged = || storage.steps("moved").iter().filter(|call| call.call == "Unstage").count();
    eventually("both unmounts", async || unstaged() >= 2).await;
    Ok(Figure::cost("from a node's going down to its volume's attach elsewhere", ms, "ms"))
}

async fn idle_volumes(cluster: &Cluster, plan: &Plan) -> anyhow::Result<Figure> {
    let without = idle_ms_per_second(cluster, plan.seconds).await?;
    try_join_all((0..CONNECTIONS).map(async |first| {
        for number in (first..plan.volumes).step_by(CONNECTIONS) {
            create(cluster, &format!("idle{number}")).await?;
        }
        anyhow::Ok(())
    }))
    .await?;
    let with = idle_ms_per_second(cluster, plan.seconds).await?;
    let what = format!("CPU time of an idle leader with {} volumes", plan.volumes);
    Ok(Figure::cost(what, with, "ms/s").beside(format!("{without:.2} ms/s without them")))
}

async fn idle_ms_per_second(cluster: &Cluster, seconds: u64) -> anyhow::Result<f64> {
    let pid = cluster.pid(0).context("the server runs")?;
    // The server stores the last writes meanwhile.
    tokio::time::sleep(Duration::from_secs(seconds) / 2).await;
    let before = thread_times_ns(pid)?;
    tokio::time::sleep(Duration::from_secs(seconds)).await;
    let spent = |(thread, ns): (&PathBuf, &f64)| ns - before.get(thread).unwrap_or(&0.0);
    Ok(thread_times_ns(pid)?.iter().map(spent).sum::<f64>() / 1e6 / seconds as f64)
}

async fn create(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    let body = json!({ "Volumes": [volume(name, PLUGIN, MODE)] });
    cluster.put(0, &format!("/v1/volume/csi/{name}/create"), &body).await.map(drop)
}

fn now_us() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_micros() as i64)
}
