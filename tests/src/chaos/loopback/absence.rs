//! Long outages of the servers or the client agent, after which the same tasks must still run (`TaskSurvival`).

use std::time::Duration;

use serde_json::Value;
use tokio::time::sleep;

use super::{Loopback, TIMES};
use crate::chaos::site::{FaultContext, Site};
use crate::invariant::Promise;
use crate::invariant::restarts::Files;

impl Loopback {
    pub(super) async fn lose_quorum(
        &mut self,
        context: &FaultContext,
        followers: &[usize],
    ) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        self.kill(context, followers, Duration::from_millis(TIMES.away_ms + 2_000), &Files::Intact).await?;
        self.same_tasks(context, &before).await
    }

    pub(super) async fn agent_away(&mut self, context: &FaultContext) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        self.cluster.stop(self.agent).await?;
        sleep(Duration::from_millis(TIMES.silent_ms + 1_000)).await;
        self.spawn(self.agent)?;
        self.same_tasks(context, &before).await
    }

    pub(super) async fn restore(&mut self, context: &FaultContext, leader: usize) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        let url = format!("{}/v1/operator/snapshot", self.cluster.address(leader));
        // New servers refuse a backup whose variables they cannot read.
        let with_key = |method| {
            reqwest::Client::new().request(method, &url).header("x-drover-snapshot-key", "k".repeat(40))
        };
        let backup = with_key(reqwest::Method::GET).send().await?.error_for_status()?.bytes().await?;
        let all: Vec<usize> = (0..self.servers).collect();
        for server in &all {
            self.cluster.kill(*server)?;
            self.cluster.wipe(*server)?;
        }
        self.kill(context, &all, Duration::ZERO, &Files::Intact).await?;
        self.await_healthy(context).await?;
        with_key(reqwest::Method::PUT).body(backup).send().await?.error_for_status()?;
        self.same_tasks(context, &before).await
    }

    async fn same_tasks(&mut self, context: &FaultContext, before: &[Value]) -> anyhow::Result<()> {
        self.await_healthy(context).await?;
        // A new running task proves that the agent is back and the leader has processed its backlog.
        self.tasks.hold().await?;
        self.tasks.release()?;
        let after = self.tasks.kept().await?;
        context.verdict.expect(Promise::TaskSurvival, after == before, || {
            format!("{before:?} were replaced by {after:?}")
        });
        self.tasks.check(&context.verdict).await;
        Ok(())
    }
}
