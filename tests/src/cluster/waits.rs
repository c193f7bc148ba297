//! Waits until a cluster's API shows a condition.

use anyhow::ensure;
use serde_json::Value;

use super::{Cluster, TIMEOUT};
use crate::eventually::{eventually, within};

impl Cluster {
    /// Repeats a GET at an agent until `holds` accepts the answer, and returns that answer. On timeout it panics with
    /// the last answer or error.
    pub async fn until(&self, number: usize, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
        eventually(path, async || {
            let answer = self.get(number, path).await?;
            ensure!(holds(&answer), "{answer}");
            anyhow::Ok(answer)
        })
        .await
    }

    /// Waits until `count` nodes are ready.
    ///
    /// # Errors
    /// On timeout.
    pub async fn await_ready_nodes(&self, count: usize) -> anyhow::Result<()> {
        let asked = self.running_servers().first().copied().unwrap_or(0);
        let what = format!("the readiness of {count} nodes");
        let all_ready = within(TIMEOUT, &what, || async {
            let nodes = self.get(asked, "/v1/nodes").await?;
            let ready =
                nodes.as_array().into_iter().flatten().filter(|node| node["Status"] == "ready").count();
            ensure!(ready >= count, "{ready} are ready");
            anyhow::Ok(())
        });
        Ok(all_ready.await?)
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
