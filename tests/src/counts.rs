//! Counts what the processes of a cluster do. Unlike times, these figures hardly depend on the machine or its load.

use std::io::Read;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::{array, fs};

use anyhow::{Context, ensure};
use eventually::eventually;
use serde_json::{Value, json};

use crate::cluster::{Cluster, Setup, Times};

/// What one process has done: allocations of memory, their bytes, and how often its threads went to sleep.
pub type Counts = [f64; 3];

/// A cluster of the quick build, whose processes count their allocations. It has the default timers.
pub struct Counted {
    pub cluster: Cluster,
    agents: usize,
}

impl Counted {
    /// Starts servers and client agents, and waits until the work of the start is done.
    ///
    /// # Errors
    /// The cluster is not ready in time.
    pub async fn start(bin: &Path, dir: &Path, servers: usize, clients: usize) -> anyhow::Result<Counted> {
        let mut cluster =
            Cluster::prepare_with(bin, dir, servers, &Setup { times: Times::USUAL, ..Setup::default() })?;
        for number in 0..servers + clients {
            let socket = socket(&cluster, number);
            match number < servers {
                true => cluster.spawn_with(number, &[("DROVER_COUNTS", &socket)])?,
                false => drop(cluster.add_client_with("", &[("DROVER_COUNTS", socket)])?),
            }
        }
        cluster.leader().await?;
        cluster.await_ready_nodes(clients).await?;
        cluster.await_formed().await;
        Ok(Counted { cluster, agents: servers + clients })
    }

    /// What each process does during `work`, divided by `units`.
    ///
    /// # Errors
    /// `work` fails, or the program is not the quick build.
    pub async fn during(
        &self,
        units: usize,
        work: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<Vec<Counts>> {
        let before: Vec<_> = (0..self.agents).map(|number| self.read(number)).collect::<Result<_, _>>()?;
        work.await?;
        let since = |(number, before): (usize, Counts)| {
            let after = self.read(number)?;
            Ok(array::from_fn(|at| (after[at] - before[at]).max(0.0) / units as f64))
        };
        before.into_iter().enumerate().map(since).collect()
    }

    /// Registers a job at a server, and waits until its evaluation has ended. A blocking query does the waiting, because
    /// the number of polls would depend on the machine.
    ///
    /// # Errors
    /// A request fails.
    pub async fn register(&self, server: usize, job: &Value) -> anyhow::Result<()> {
        let answer = self.cluster.put(server, "/v1/jobs", job).await?;
        let id = answer["EvalID"].as_str().context("a registration has an evaluation")?;
        let path = format!("/v1/evaluation/{id}?index={}", answer["EvalCreateIndex"]);
        let eval = eventually("the evaluation", async || {
            self.cluster.get(server, &path).await.ok().filter(|eval| eval["Status"] != "pending")
        })
        .await;
        ensure!(eval["Status"] == json!("complete"), "{eval}");
        Ok(())
    }

    fn read(&self, number: usize) -> anyhow::Result<Counts> {
        let mut stream =
            UnixStream::connect(socket(&self.cluster, number)).context("only the quick build counts")?;
        let mut next = || {
            let mut bytes = [0; 8];
            stream.read_exact(&mut bytes).map(|()| u64::from_le_bytes(bytes) as f64)
        };
        let pid = self.cluster.pid(number).context("the agent runs")?;
        let sleeps = fs::read_dir(format!("/proc/{pid}/task"))?.flatten().filter_map(|thread| {
            let status = fs::read_to_string(thread.path().join("status")).ok()?;
            status
                .lines()
                .find_map(|line| line.strip_prefix("voluntary_ctxt_switches:")?.trim().parse::<f64>().ok())
        });
        Ok([next()?, next()?, sleeps.sum()])
    }
}

fn socket(cluster: &Cluster, number: usize) -> String {
    format!("{}/counts{number}", cluster.dir().display())
}
