//! The containers level: the shipped compose cluster, with faults injected through `docker`. Client agents run real
//! tasks, and killing a client's container kills its tasks too.

mod links;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use super::health::{self, PAUSE, TIMEOUT};
use super::site::{FaultContext, Site};
use super::{Kind, Step};
use crate::invariant::settled::Copies;
use crate::invariant::{Promise, restarts};
use crate::workload::services;

/// The faults of this level, in schedule order.
pub const KINDS: &[Kind] = &[
    Kind::KillLeader,
    Kind::MinorityLeads,
    Kind::PauseFollower,
    Kind::KillAll,
    Kind::Wipe,
    Kind::MajorityLeads,
    Kind::Transfer,
    Kind::KillAgent,
    Kind::PauseLeader,
    Kind::Rolling,
    Kind::KillFollower,
    Kind::LoseQuorum,
    Kind::SlowLink,
    Kind::FarServer,
    Kind::LongCut,
];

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

/// Whether one of these faults leads to a check of the promise.
pub fn can_check(kinds: &[Kind], promise: Promise) -> bool {
    let needs_one_of: &[Kind] = match promise {
        Promise::MinorityRefusal => &[Kind::MinorityLeads, Kind::MajorityLeads],
        Promise::SlowIsNotDead => &[Kind::SlowLink, Kind::FarServer, Kind::LongCut],
        Promise::ServerRestart => &[
            Kind::KillLeader,
            Kind::KillFollower,
            Kind::KillAll,
            Kind::LoseQuorum,
            Kind::Rolling,
            Kind::Wipe,
        ],
        _ => return true,
    };
    kinds.iter().any(|kind| needs_one_of.contains(kind))
}

/// Time after which a partitioned leader must have noticed. A fault should last longer.
pub const LEASE: Duration = Duration::from_secs(2);
/// Timeout of a request from inside a container.
const INSIDE: Duration = Duration::from_secs(4);
const JOBS: &str = "http://127.0.0.1:4646/v1/jobs?per_page=1";
const STALE: &str = "http://127.0.0.1:4646/v1/jobs?per_page=1&stale";

/// The cluster, as compose has started it.
#[derive(Debug, Clone)]
pub struct Containers {
    /// HTTP addresses of the servers.
    pub addresses: Vec<String>,
    /// Names of the servers' containers, in the same order.
    pub servers: Vec<String>,
    /// Names of the client agents' containers.
    pub clients: Vec<String>,
    /// The Docker network of the cluster.
    pub network: String,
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

    /// Disconnects a server from the network. That removes its published ports, so it is probed from inside its
    /// container.
    async fn cut_off(&self, context: &FaultContext, server: usize, length: Duration) -> anyhow::Result<()> {
        let name = &self.servers[server];
        self.check_probes_work(name).await?;
        docker(&["network", "disconnect", &self.network, name]).await?;
        sleep(LEASE).await;
        self.probe(context, name).await;
        sleep(length.saturating_sub(LEASE)).await;
        docker(&["network", "connect", "--alias", &self.service(server), &self.network, name]).await.map(drop)
    }

    fn service(&self, server: usize) -> String {
        format!("server{}", server + 1)
    }

    /// Sends a partitioned server requests that it must refuse. [`Containers::check_probes_work`] has shown that they succeed
    /// without the partition.
    async fn probe(&self, context: &FaultContext, name: &str) {
        let (write, read, stale) =
            tokio::join!(write(name), inside(name, &[JOBS]), inside(name, &["-S", STALE]));
        context.verdict.expect(Promise::MinorityRefusal, write.is_none(), || {
            format!("{name} took a write in a minority")
        });
        context.verdict.expect(Promise::MinorityRefusal, read.is_none(), || {
            format!("{name} answered a consistent read in a minority")
        });
        // A timeout is not a violation.
        if let Some(headers) = stale {
            let headers = headers.to_lowercase();
            let value = |header: &str| headers.split_once(header)?.1.split_whitespace().next();
            let old = value("x-nomad-lastcontact:").and_then(|ms| ms.parse::<u64>().ok());
            let reports_lost_contact =
                value("x-nomad-knownleader:") == Some("false") || old.is_some_and(|ms| ms > 1_000);
            context.verdict.expect(Promise::MinorityRefusal, reports_lost_contact, || {
                format!("{name}: a stale read says {headers}")
            });
        }
    }

    /// Checks that the requests of [`Containers::probe`] succeed on a connected server. Otherwise their failure would
    /// prove nothing.
    async fn check_probes_work(&self, name: &str) -> anyhow::Result<()> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let answers =
                [write(name).await, inside(name, &[JOBS]).await, inside(name, &["-S", STALE]).await];
            if answers.iter().all(Option::is_some) {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "{name} cannot be asked from inside: {answers:?}");
            sleep(PAUSE).await;
        }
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

async fn write(name: &str) -> Option<String> {
    let job = crate::job::unplaceable("minority").to_string();
    inside(name, &["--post-data", &job, "http://127.0.0.1:4646/v1/jobs"]).await
}

/// Sends a request from inside a server's container. Returns `None` on error or timeout. Avoids `wget`'s own timeout,
/// which crashes Debian's static busybox.
async fn inside(name: &str, arguments: &[&str]) -> Option<String> {
    let mut wget = Command::new("docker");
    wget.args([
        "exec",
        name,
        "/bin/busybox",
        "timeout",
        "2",
        "/bin/busybox",
        "wget",
        "-q",
        "-O",
        "/dev/null",
    ]);
    let output = timeout(INSIDE, wget.args(arguments).kill_on_drop(true).output()).await.ok()?.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

impl Site for Containers {
    fn kinds(&self) -> &'static [Kind] {
        KINDS
    }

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
