//! The containers level: the shipped compose cluster, with faults injected through `docker`. Client agents run real
//! tasks, and killing a client's container kills its tasks too.

mod links;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use tokio::process::Command;
use tokio::time::sleep;

use super::health::{self, PAUSE, TIMEOUT};
use super::site::{FaultContext, Site};
use super::{Kind, Step};
use crate::invariant::settled::Copies;
use crate::invariant::{Promise, restarts};
use crate::workload::services;

/// All promises except `DamageTolerance`, which needs a server's files, and `TaskSurvival`, which needs to kill an
/// agent without its tasks.
const PROMISES: &[Promise] = &[
    Promise::Durability,
    Promise::Convergence,
    Promise::Capacity,
    Promise::CheckAndSet,
    Promise::MonotonicIndex,
    Promise::ServerRestart,
    Promise::MinorityRefusal,
    Promise::ReplicaEquality,
    Promise::SlowIsNotDead,
];

/// Time after which a partitioned leader must have noticed. A fault should last longer.
pub const LEASE: Duration = Duration::from_secs(2);

/// The cluster, as compose has started it.
#[derive(Debug, Clone)]
pub struct Containers {
    /// HTTP addresses of the servers.
    pub addresses: Vec<String>,
    /// Names of the servers' containers, in the same order.
    pub servers: Vec<String>,
    /// Names of the client agents' containers.
    pub clients: Vec<String>,
    /// A command that recreates the service `{}` with an empty volume.
    pub wipe_command: String,
}

async fn docker(arguments: &[&str]) -> anyhow::Result<String> {
    let output = Command::new("docker").args(arguments).output().await.context("docker")?;
    let message = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "docker {}: {message}", arguments.join(" "));
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

impl Containers {
    fn named(&self, servers: &[usize]) -> Vec<&str> {
        servers.iter().map(|server| self.servers[*server].as_str()).collect()
    }

    async fn kill(&self, context: &FaultContext, servers: &[usize], away: Duration) -> anyhow::Result<()> {
        docker(&[&["kill"][..], &self.named(servers)].concat()).await?;
        sleep(away).await;
        docker(&[&["start"][..], &self.named(servers)].concat()).await?;
        for server in servers {
            self.answers(context, *server).await;
        }
        Ok(())
    }

    /// Checks `ServerRestart`: the server responds again without manual work.
    async fn answers(&self, context: &FaultContext, server: usize) {
        let (deadline, address) = (Instant::now() + TIMEOUT, &self.addresses[server]);
        let mut start = restarts::Start::Silent;
        while Instant::now() < deadline {
            if context.http.get(format!("{address}/v1/agent/self")).await.is_ok_and(|answer| answer.ok()) {
                start = restarts::Start::Answers;
                break;
            }
            sleep(PAUSE).await;
        }
        restarts::judge(&context.verdict, &self.servers[server], &restarts::Files::Intact, &start);
    }

    async fn pause(&self, server: usize, length: Duration) -> anyhow::Result<()> {
        docker(&["pause", &self.servers[server]]).await?;
        sleep(length).await;
        docker(&["unpause", &self.servers[server]]).await.map(drop)
    }

    fn service(&self, server: usize) -> String {
        format!("server{}", server + 1)
    }

    async fn wipe(&self, context: &FaultContext, server: usize) -> anyhow::Result<()> {
        let line = self.wipe_command.replace("{}", &self.service(server));
        let output = Command::new("sh").args(["-c", &line]).output().await?;
        ensure!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        self.answers(context, server).await;
        Ok(())
    }

    async fn roll(&mut self, context: &FaultContext) -> anyhow::Result<()> {
        for server in 0..self.servers.len() {
            docker(&["stop", "-t", "15", &self.servers[server]]).await?;
            docker(&["start", &self.servers[server]]).await?;
            self.answers(context, server).await;
            self.await_healthy(context).await?;
        }
        Ok(())
    }

    /// The tasks' processes that have a word with this prefix in their command line, by the rest of that word.
    async fn processes_marked(&self, mark: &str) -> Copies {
        let mut copies: Copies = BTreeMap::new();
        for client in &self.clients {
            let Ok(processes) = docker(&["top", client, "-eo", "pid,args"]).await else { continue };
            for process in processes.lines() {
                if let Some(name) = process.split_whitespace().find_map(|word| word.strip_prefix(mark)) {
                    copies.entry(name.to_owned()).or_default().push(format!("{client}: {process}"));
                }
            }
        }
        copies
    }

    async fn kill_client(&self, context: &FaultContext, away: Duration) -> anyhow::Result<()> {
        let client = &self.clients[context.choose(self.clients.len())];
        docker(&["kill", client]).await?;
        sleep(away).await;
        docker(&["start", client]).await.map(drop)
    }
}

impl Site for Containers {
    fn promises(&self) -> Vec<Promise> {
        PROMISES.to_vec()
    }

    fn addresses(&self) -> Vec<String> {
        self.addresses.clone()
    }

    async fn inject(&mut self, context: &FaultContext, step: &Step) -> anyhow::Result<()> {
        let (leader, followers) = health::roles(&context.http, &self.addresses).await?;
        let follower = followers[context.choose(followers.len())];
        let length = step.length;
        context.timeline.begins(step.kind, leader, follower);
        match step.kind {
            Kind::KillLeader => self.kill(context, &[leader], length).await,
            Kind::KillFollower => self.kill(context, &[follower], length * 2).await,
            Kind::KillAll => {
                let all: Vec<usize> = (0..self.servers.len()).collect();
                self.kill(context, &all, length / 4).await
            }
            Kind::LoseQuorum => self.kill(context, &followers, Duration::from_secs(25)).await,
            Kind::PauseLeader => self.pause(leader, length).await,
            Kind::PauseFollower => self.pause(follower, length).await,
            Kind::MinorityLeads => self.cut_off(context, leader, length).await,
            Kind::MajorityLeads => self.cut_off(context, follower, length).await,
            Kind::Rolling => self.roll(context).await,
            Kind::Wipe => self.wipe(context, follower).await,
            Kind::Transfer => {
                health::transfer(&context.http, &self.addresses[leader], &self.service(follower)).await;
                Ok(())
            }
            Kind::KillAgent => self.kill_client(context, length).await,
            Kind::SlowLink => self.slow_link(context, leader, follower).await,
            Kind::FarServer => self.far_server(context, leader, follower).await,
            Kind::LongCut => self.long_cut(context, leader, &followers).await,
            other => anyhow::bail!("{other} is not supported at this level"),
        }
    }

    async fn await_healthy(&mut self, context: &FaultContext) -> anyhow::Result<()> {
        let deadline = Instant::now() + TIMEOUT;
        while let Some(why) = health::unhealthy_reason(&context.http, &self.addresses).await {
            if Instant::now() >= deadline {
                context
                    .verdict
                    .broken(Promise::ServerRestart, format!("not healthy after {TIMEOUT:?}: {why}"));
                break;
            }
            sleep(PAUSE).await;
        }
        Ok(())
    }

    async fn copies(&self) -> Copies {
        self.processes_marked(services::MARK).await
    }

    async fn check_tasks(&mut self, _scene: &FaultContext) {}

    fn traces(&self) -> String {
        format!("the containers {} have their logs", self.servers.join(", "))
    }
}
