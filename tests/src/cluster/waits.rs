//! Waits until a cluster's API shows a condition. Between two looks, a blocking query waits for a change.

use anyhow::{Context, ensure};
use eventually::{Attempt, TIMEOUT, TimedOut, Wait, eventually, within};
use futures::FutureExt;
use futures::future::select_all;
use serde_json::Value;

use super::Cluster;

/// A blocking query ends after this time, because a few answers change by the clock and not by a write.
const QUERY_WAIT: &str = "1s";

/// The answer to a read, and its index if the route has one.
type Indexed = (Value, Option<u64>);

impl Cluster {
    /// Reads `path` at an agent until `holds` accepts the answer, and returns that answer. On timeout it panics with
    /// the last answer or error.
    pub async fn until(&self, number: usize, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
        self.watch(number, path, [path], |[answer]| if holds(&answer) { Ok(answer) } else { Err(answer) })
            .await
    }

    /// Reads `paths` in their order, and again whenever one of them has changed, until `judge` succeeds. On timeout it
    /// panics with the last failure.
    pub async fn watch<const N: usize, A: Attempt>(
        &self,
        number: usize,
        what: &str,
        paths: [&str; N],
        judge: impl FnMut([Value; N]) -> A,
    ) -> A::Value {
        self.try_watch(number, what, paths, judge).await.unwrap_or_else(|late| panic!("{late}"))
    }

    async fn try_watch<const N: usize, A: Attempt>(
        &self,
        number: usize,
        what: &str,
        paths: [&str; N],
        mut judge: impl FnMut([Value; N]) -> A,
    ) -> Result<A::Value, TimedOut> {
        let wait = Wait::begin(TIMEOUT, what);
        let mut first = None;
        loop {
            let mut indexes = None;
            match self.read_all(number, paths, first.take()).await {
                Ok(answers) => {
                    indexes = answers.iter().map(|(_, index)| *index).collect::<Option<Vec<u64>>>();
                    if let Some(value) = wait.judge(judge(answers.map(|(answer, _)| answer)))? {
                        return Ok(value);
                    }
                }
                Err(error) => _ = wait.judge(Err::<(), _>(error))?,
            }
            let Some(indexes) = indexes else {
                tokio::time::sleep(wait.pause()).await;
                continue;
            };
            // Changes come in bursts, and one look serves a whole burst.
            tokio::time::sleep(wait.pause() / 4).await;
            first = self.await_change(number, &paths, indexes).await;
        }
    }

    /// Reads the paths in their order. `first` is an answer for the first of them that has just arrived.
    async fn read_all<const N: usize>(
        &self,
        number: usize,
        paths: [&str; N],
        first: Option<Indexed>,
    ) -> anyhow::Result<[Indexed; N]> {
        let mut answers = Vec::from_iter(first);
        for path in &paths[answers.len()..] {
            answers.push(self.get_with_index(number, path).await?);
        }
        Ok(answers.try_into().expect("each path has one answer"))
    }

    /// Waits until a blocking query for one of the paths ends. Returns its answer if that path is the first.
    async fn await_change(&self, number: usize, paths: &[&str], indexes: Vec<u64>) -> Option<Indexed> {
        let queries = paths.iter().zip(indexes).map(|(path, index)| {
            let separator = if path.contains('?') { '&' } else { '?' };
            let query = format!("{path}{separator}index={index}&wait={QUERY_WAIT}");
            async move { self.get_with_index(number, &query).await }.boxed()
        });
        let (answer, position, _) = select_all(queries).await;
        if position == 0 { answer.ok() } else { None }
    }

    /// Waits until `count` nodes are ready.
    ///
    /// # Errors
    /// On timeout.
    pub async fn await_ready_nodes(&self, count: usize) -> anyhow::Result<()> {
        let asked = self.running_servers().first().copied().unwrap_or(0);
        let what = format!("the readiness of {count} nodes");
        let all_ready = self.try_watch(asked, &what, ["/v1/nodes"], |[nodes]| {
            let ready =
                nodes.as_array().into_iter().flatten().filter(|node| node["Status"] == "ready").count();
            ensure!(ready >= count, "{ready} are ready");
            anyhow::Ok(())
        });
        Ok(all_ready.await?)
    }

    /// Waits for a ready leader and returns its number.
    ///
    /// # Errors
    /// On timeout.
    pub async fn leader(&self) -> anyhow::Result<usize> {
        let leader = within(TIMEOUT, "an election", || self.leader_now());
        leader.await.with_context(|| format!("no leader; logs are in {}", self.dir.path().display()))
    }

    /// The number of the server that says it is a ready leader.
    pub async fn leader_now(&self) -> Option<usize> {
        for server in self.running_servers() {
            let agent = self.get(server, "/v1/agent/self").await;
            if agent.is_ok_and(|agent| agent["stats"]["nomad"]["leader"] == "true") {
                return Some(server);
            }
        }
        None
    }

    /// Waits until every server votes and the first root key exists, whose making takes a core for a while.
    pub async fn await_formed(&self) {
        eventually("the cluster has formed", async || {
            let raft = self.get(0, "/v1/operator/raft/configuration").await?;
            let voters =
                raft["Servers"].as_array().into_iter().flatten().filter(|server| server["Voter"] == true);
            ensure!(voters.count() == self.addresses().len(), "{raft}");
            let keys = self.get(0, "/v1/operator/keyring/keys").await?;
            ensure!(keys[0].is_object(), "there is no root key");
            anyhow::Ok(())
        })
        .await;
    }
}
