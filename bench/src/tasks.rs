//! Task overhead: the cost of a task on its node, compared with the same container in plain Docker.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::image;
use tests::job::raw_exec;

use crate::report::Figure;
use crate::statistics::median;

/// Containers started one by one, in pairs with bare ones.
const PAIRS: usize = 15;
/// Processes of one job.
const PROCESSES: u64 = 200;
/// Timeout for all tasks to start.
const TIMEOUT: Duration = Duration::from_secs(300);
/// How long idle containers are watched: one round of the agent's samples of their usage.
const IDLE: Duration = Duration::from_secs(30);
/// Time for the Docker engine to settle after starting containers.
const REST: Duration = Duration::from_secs(10);

/// One server, one client agent, and a directory in which each task creates a file when it starts.
struct Bench {
    cluster: Cluster,
    acts: PathBuf,
}

/// Resource usage of the whole machine.
struct Usage {
    memory_mb: f64,
    busy_seconds: f64,
}

/// Measures processes and, if Docker is available, a job with `containers` containers.
pub(crate) async fn run(bin: &Path, dir: &Path, containers: usize) -> anyhow::Result<Vec<Figure>> {
    let mut cluster = Cluster::start(bin, dir, 1, 0).await?;
    let acts = cluster.dir().canonicalize()?.join("acts");
    fs::create_dir(&acts)?;
    // The tasks are nearly idle, so their reservations must not keep them off a small machine.
    let settings = format!(
        "  cpu_total_compute = 100000\n  host_volume \"acts\" {{\n    path = \"{}\"\n  }}\n",
        acts.display()
    );
    cluster.add_client(&settings)?;
    cluster.await_ready_nodes(1).await?;
    let bench = Bench { cluster, acts };
    let mut figures = vec![bench.processes().await?];
    if image::made() {
        figures.push(bench.container_start().await?);
        figures.extend(bench.many(containers).await?);
    } else {
        println!("containers are left out: no Docker engine answers, or there is no static busybox");
    }
    Ok(figures)
}

impl Bench {
    /// The time from registering a job until all its processes have started.
    async fn processes(&self) -> anyhow::Result<Figure> {
        let script = format!("echo > {}/process.$NOMAD_ALLOC_INDEX; exec sleep 900", self.acts.display());
        let start = SystemTime::now();
        let job = raw_exec("process", "service", PROCESSES, "/bin/sh", &["-c", &script]);
        self.cluster.put(0, "/v1/jobs", &job).await?;
        let took = self.time_until_started("process.", PROCESSES as usize, start).await?;
        self.end("process").await?;
        let what = format!("{PROCESSES} processes of one job: until all have started");
        Ok(Figure::cost(what, took.as_secs_f64(), "s"))
    }

    /// The time until a container starts, measured in alternation with `docker run`.
    async fn container_start(&self) -> anyhow::Result<Figure> {
        let (mut own, mut bare, mut ratios) = (Vec::new(), Vec::new(), Vec::new());
        for pair in 0..PAIRS {
            let name = format!("one{pair}");
            let start = SystemTime::now();
            self.register(&name, 1).await?;
            let ours = self.time_until_started(&format!("{name}."), 1, start).await?.as_secs_f64();
            let start = SystemTime::now();
            let container = self.bare(&format!("bare{pair}"))?;
            let theirs = self.time_until_started(&format!("bare{pair}"), 1, start).await?.as_secs_f64();
            self.end(&name).await?;
            remove(&[container])?;
            own.push(ours);
            bare.push(theirs);
            ratios.push(ours / theirs);
        }
        let (own, bare) = (median(own) * 1e3, median(bare) * 1e3);
        let what = "container start time / that of a bare docker run, median of pairs";
        Ok(Figure::cost(what, median(ratios), "x").beside(format!("{own:.0} ms, bare {bare:.0} ms")))
    }

    /// Compares a job's containers with the same number started sequentially by Docker.
    async fn many(&self, count: usize) -> anyhow::Result<Vec<Figure>> {
        let before = idle().await?;
        let start = SystemTime::now();
        let containers: Vec<String> =
            (0..count).map(|number| self.bare(&format!("many{number}"))).collect::<Result<_, _>>()?;
        let bare = self.time_until_started("many", count, start).await?.as_secs_f64();
        let with_bare = idle().await?;
        remove(&containers)?;
        let emptied = idle().await?;
        let start = SystemTime::now();
        self.register("flock", count).await?;
        let own = self.time_until_started("flock.", count, start).await?.as_secs_f64();
        let with_own = idle().await?;
        self.end("flock").await?;
        let each = |with: &Usage, without: &Usage| {
            let memory = (with.memory_mb - without.memory_mb) / count as f64;
            let busy = (with.busy_seconds - without.busy_seconds) / IDLE.as_secs_f64() / count as f64;
            (memory, busy * 100.0)
        };
        let ((bare_mb, bare_busy), (own_mb, own_busy)) =
            (each(&with_bare, &before), each(&with_own, &emptied));
        let named = |what: &str| format!("{count} containers of one job: {what}");
        Ok(vec![
            Figure::cost(named("time / that of as many bare ones in turn"), own / bare, "x")
                .beside(format!("{own:.1} s, bare {bare:.1} s")),
            Figure::cost(named("memory of the machine for each, idle"), own_mb, "MB")
                .beside(format!("bare {bare_mb:.1} MB")),
            Figure::cost(named("CPU for each, idle"), own_busy.max(0.0), "% of a core")
                .beside(format!("bare {bare_busy:.3} % of a core")),
        ])
    }

    async fn register(&self, name: &str, count: usize) -> anyhow::Result<()> {
        let script = format!("echo > /acts/{name}.$NOMAD_ALLOC_INDEX; exec sleep 900");
        let mut job = raw_exec(name, "service", count as u64, "", &[]);
        let group = &mut job["Job"]["TaskGroups"][0];
        group["Volumes"] = json!({ "acts": { "Name": "acts", "Type": "host", "Source": "acts" } });
        let task = &mut group["Tasks"][0];
        task["Driver"] = json!("docker");
        task["Config"] =
            json!({ "image": image::NAME, "command": "sh", "args": ["-c", script], "network_mode": "host" });
        task["VolumeMounts"] = json!([{ "Volume": "acts", "Destination": "/acts" }]);
        self.cluster.put(0, "/v1/jobs", &job).await?;
        Ok(())
    }

    /// Starts the same container without Drover and returns its ID.
    fn bare(&self, name: &str) -> anyhow::Result<String> {
        let script = format!("echo > /acts/{name}; exec sleep 900");
        let volume = format!("{}:/acts", self.acts.display());
        let mut command = Command::new("docker");
        command.args(["run", "-d", "--network", "host", "-v", &volume, image::NAME, "sh", "-c", &script]);
        let output = command.output()?;
        ensure!(output.status.success(), "docker run: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().to_owned())
    }

    /// The time from `start` until `count` tasks have created their file.
    async fn time_until_started(
        &self,
        prefix: &str,
        count: usize,
        start: SystemTime,
    ) -> anyhow::Result<Duration> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let files = fs::read_dir(&self.acts)?.flatten();
            let own = files.filter(|file| file.file_name().to_string_lossy().starts_with(prefix));
            let times: Vec<SystemTime> =
                own.filter_map(|file| file.metadata().ok()?.modified().ok()).collect();
            if times.len() >= count {
                let last = times.into_iter().max().context("at least one task is measured")?;
                return Ok(last.duration_since(start)?);
            }
            if Instant::now() >= deadline {
                bail!("{} of {count} tasks {prefix:?} have started within {TIMEOUT:?}", times.len());
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }

    /// Stops a job and waits until its tasks have ended.
    async fn end(&self, name: &str) -> anyhow::Result<()> {
        self.cluster.delete(0, &format!("/v1/job/{name}")).await?;
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            let all = self.cluster.get(0, &format!("/v1/job/{name}/allocations")).await?;
            let ended =
                |alloc: &Value| alloc["ClientStatus"] == "complete" || alloc["ClientStatus"] == "failed";
            if all.as_array().is_some_and(|all| all.iter().all(ended)) {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        bail!("the tasks of {name} did not end within {TIMEOUT:?}")
    }
}

fn remove(containers: &[String]) -> anyhow::Result<()> {
    let output = Command::new("docker").args(["rm", "-f"]).args(containers).output()?;
    ensure!(output.status.success(), "docker rm: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// Memory after settling, and CPU time during [`IDLE`].
async fn idle() -> anyhow::Result<Usage> {
    tokio::time::sleep(REST).await;
    let before = usage()?;
    tokio::time::sleep(IDLE).await;
    let after = usage()?;
    Ok(Usage { memory_mb: after.memory_mb, busy_seconds: after.busy_seconds - before.busy_seconds })
}

fn usage() -> anyhow::Result<Usage> {
    let memory = fs::read_to_string("/proc/meminfo")?;
    let kib = |key: &str| {
        let line = memory.lines().find_map(|line| line.strip_prefix(key));
        line.and_then(|rest| rest.split_whitespace().next()?.parse::<f64>().ok())
            .context("meminfo has every key")
    };
    let stat = fs::read_to_string("/proc/stat")?;
    let ticks: Vec<f64> = stat
        .lines()
        .next()
        .unwrap_or_default()
        .split_whitespace()
        .skip(1)
        .filter_map(|tick| tick.parse().ok())
        .collect();
    // user nice system idle iowait irq softirq steal
    let busy: f64 = [0, 1, 2, 5, 6, 7].iter().filter_map(|at| ticks.get(*at)).sum();
    Ok(Usage { memory_mb: (kib("MemTotal:")? - kib("MemAvailable:")?) / 1024.0, busy_seconds: busy / 100.0 })
}
