//! Slow, far and cut links, made by the relay in each server's container. Clients reach every server meanwhile.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{Containers, LEASE, docker};
use crate::chaos::health::{PAUSE, TIMEOUT};
use crate::chaos::site::FaultContext;
use crate::fault::relay::{ORDER_FILE, Order, Spoil};
use crate::invariant::settled::Copies;
use crate::invariant::{Promise, minority};
use crate::job;

const SLOW: Spoil = Spoil::Slow { mbit_per_second: 10, round_trip_ms: 20 };
const FAR: Spoil = Spoil::Slow { mbit_per_second: 100, round_trip_ms: 300 };
/// How long a link stays slow after the write that is sent over it.
const LINGER: Duration = Duration::from_secs(8);
/// The time that nodes get to find the leader when the followers turn them away.
const GATHER: Duration = Duration::from_secs(6);
/// Longer than the 30 seconds that a new leader waits for a node.
const LONG_CUT: Duration = Duration::from_secs(45);
/// Marks the processes of the job that shows whether tasks restart.
const WITNESS: &str = "witness:";

impl Containers {
    /// Partitions a server from the others, and sends it requests that it must refuse.
    pub(super) async fn cut_off(
        &self,
        context: &FaultContext,
        server: usize,
        length: Duration,
    ) -> anyhow::Result<()> {
        self.isolate(server, Spoil::Cut).await?;
        sleep(LEASE).await;
        let mark = context.mint.below(1 << 30);
        minority::probe(&context.verdict, &context.http, &self.addresses[server], false, mark).await;
        sleep(length.saturating_sub(LEASE)).await;
        self.heal_links().await
    }

    async fn heal_links(&self) -> anyhow::Result<()> {
        self.spoil(&Vec::from_iter(0..self.servers.len()), &[], Spoil::Nothing).await
    }

    pub(super) async fn slow_link(
        &self,
        context: &FaultContext,
        leader: usize,
        via: usize,
    ) -> anyhow::Result<()> {
        let all: Vec<usize> = (0..self.servers.len()).collect();
        let large = job::of_size("large", 1_000_000);
        self.watched(context, "a slow link", async {
            self.spoil(&all, &self.named(&all), SLOW).await?;
            self.keeps_leader(context, leader, via, &large).await
        })
        .await
    }

    pub(super) async fn far_server(
        &self,
        context: &FaultContext,
        leader: usize,
        far: usize,
    ) -> anyhow::Result<()> {
        self.watched(context, "a far server", async {
            self.isolate(far, FAR).await?;
            self.keeps_leader(context, leader, far, &job::unplaceable("far")).await
        })
        .await
    }

    pub(super) async fn long_cut(
        &self,
        context: &FaultContext,
        leader: usize,
        rest: &[usize],
    ) -> anyhow::Result<()> {
        self.watched(context, "a long cut", async {
            // An agent picks its server at random, and only those that are with the leader have to move.
            let clients: Vec<&str> = self.clients.iter().map(String::as_str).collect();
            self.spoil(rest, &clients, Spoil::TurnAway).await?;
            sleep(GATHER).await;
            self.isolate(leader, Spoil::Cut).await?;
            sleep(LONG_CUT).await;
            self.register(context, rest[0], &job::unplaceable("cut")).await;
            Ok(())
        })
        .await
    }

    /// Runs a fault, heals the links, and checks that a task on each node is still the same process.
    async fn watched(
        &self,
        context: &FaultContext,
        what: &str,
        fault: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        let before = self.start_witnesses(context).await?;
        fault.await?;
        self.heal_links().await?;
        // A node that was marked down stops its tasks only when it hears of that.
        sleep(GATHER).await;
        let after = self.processes_marked(WITNESS).await;
        let kept =
            before.keys().all(|alloc| after.get(alloc).is_some_and(|now| now.contains(&before[alloc][0])));
        context.verdict.expect(Promise::SlowIsNotDead, kept, || {
            format!("{what} restarted tasks: before {before:?}, after {after:?}")
        });
        Ok(())
    }

    /// The job stays, so a later fault finds its tasks running.
    async fn start_witnesses(&self, context: &FaultContext) -> anyhow::Result<Copies> {
        let mark = format!("{WITNESS}${{NOMAD_ALLOC_ID}}");
        let mut body = job::raw_exec("witness", "system", 1, "/bin/sh", &["-c", "sleep 86400; :", &mark]);
        body["Job"]["Priority"] = json!(100);
        let (url, deadline) = (format!("{}/v1/jobs", self.addresses[0]), Instant::now() + TIMEOUT);
        while !context.http.ask(Method::PUT, url.clone(), Some(&body)).await.is_ok_and(|answer| answer.ok()) {
            ensure!(Instant::now() < deadline, "the job witness was not accepted");
            sleep(PAUSE).await;
        }
        loop {
            let running = self.processes_marked(WITNESS).await;
            if running.len() == self.clients.len() {
                return Ok(running);
            }
            ensure!(Instant::now() < deadline, "the job witness does not run on every node: {running:?}");
            sleep(PAUSE).await;
        }
    }

    async fn keeps_leader(
        &self,
        context: &FaultContext,
        leader: usize,
        via: usize,
        job: &Value,
    ) -> anyhow::Result<()> {
        let term = async || {
            let url = format!("{}/v1/agent/self", self.addresses[leader]);
            let answer = context.http.ask_within(TIMEOUT, Method::GET, url, None).await.ok();
            answer
                .map(|answer| answer.body["stats"]["raft"]["term"].clone())
                .context("the leader does not answer")
        };
        let before = term().await?;
        self.register(context, via, job).await;
        sleep(LINGER).await;
        let after = term().await?;
        context.verdict.expect(Promise::SlowIsNotDead, before == after, || {
            format!("the term rose from {before} to {after} on a link that was only slow")
        });
        Ok(())
    }

    async fn register(&self, context: &FaultContext, server: usize, job: &Value) {
        let url = format!("{}/v1/jobs", self.addresses[server]);
        let answer = context.http.ask_within(TIMEOUT, Method::PUT, url, Some(job)).await;
        context.verdict.expect(
            Promise::SlowIsNotDead,
            answer.as_ref().is_ok_and(|answer| answer.ok()),
            || format!("{} answered the job {} with {answer:?}", self.servers[server], job["Job"]["ID"]),
        );
    }

    /// Spoils the links between one server and all the others.
    async fn isolate(&self, server: usize, spoil: Spoil) -> anyhow::Result<()> {
        let others: Vec<usize> = (0..self.servers.len()).filter(|other| *other != server).collect();
        self.spoil(&[server], &self.named(&others), spoil).await?;
        self.spoil(&others, &self.named(&[server]), spoil).await
    }

    /// Replaces the order of these servers' relays by one about the containers `callers`.
    async fn spoil(&self, servers: &[usize], callers: &[&str], spoil: Spoil) -> anyhow::Result<()> {
        let mut hosts: Vec<IpAddr> = Vec::new();
        for caller in callers {
            let format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";
            hosts.push(docker(&["inspect", "-f", format, caller]).await?.trim().parse()?);
        }
        let (order, script) =
            (serde_json::to_string(&Order { hosts, spoil })?, format!("echo \"$0\" >{ORDER_FILE}"));
        for server in self.named(servers) {
            docker(&["exec", server, "/bin/sh", "-c", &script, &order]).await?;
        }
        Ok(())
    }
}
