//! Faults in which servers or the agent are away for long, and after which the same tasks have to run (P6).

use std::time::Duration;

use serde_json::Value;
use tokio::time::sleep;

use super::{Loopback, TIMES};
use crate::chaos::site::{Scene, Site};
use crate::invariant::Promise;
use crate::invariant::restarts::Files;

impl Loopback {
    pub(super) async fn lose_quorum(&mut self, scene: &Scene, followers: &[usize]) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        self.kill(scene, followers, Duration::from_millis(TIMES.away_ms + 2_000), &Files::Whole).await?;
        self.same_tasks(scene, &before).await
    }

    pub(super) async fn agent_away(&mut self, scene: &Scene) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        self.cluster.stop(self.agent).await?;
        sleep(Duration::from_millis(TIMES.silent_ms + 1_000)).await;
        self.spawn(self.agent)?;
        self.same_tasks(scene, &before).await
    }

    pub(super) async fn restore(&mut self, scene: &Scene, leader: usize) -> anyhow::Result<()> {
        let before = self.tasks.kept().await?;
        let url = format!("{}/v1/operator/snapshot", self.cluster.address(leader));
        let backup = reqwest::get(&url).await?.error_for_status()?.bytes().await?;
        let all: Vec<usize> = (0..self.servers).collect();
        for server in &all {
            self.cluster.kill(*server)?;
            self.cluster.wipe(*server)?;
        }
        self.kill(scene, &all, Duration::ZERO, &Files::Whole).await?;
        self.await_whole(scene).await?;
        reqwest::Client::new().put(url).body(backup).send().await?.error_for_status()?;
        self.same_tasks(scene, &before).await
    }

    async fn same_tasks(&mut self, scene: &Scene, before: &[Value]) -> anyhow::Result<()> {
        self.await_whole(scene).await?;
        // A new task that runs shows that the agent is back and that the leader has done what was waiting.
        self.tasks.hold().await?;
        self.tasks.let_go()?;
        let after = self.tasks.kept().await?;
        scene.verdict.expect(Promise::TaskSurvival, after == before, || {
            format!("{before:?} were replaced by {after:?}")
        });
        self.tasks.check(&scene.verdict).await;
        Ok(())
    }
}
