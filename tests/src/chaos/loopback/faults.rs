//! Injects and heals each fault of the processes level.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use reqwest::Method;
use tokio::time::sleep;

use super::Loopback;
use crate::chaos::health::{self, id_of};
use crate::chaos::site::FaultContext;
use crate::chaos::{Kind, Step};
use crate::fault::damage;
use crate::fault::host::Disk;
use crate::fault::process::{self, Signal};
use crate::fault::proxy::{End, Link};
use crate::invariant::restarts::{self, Files};
use crate::invariant::{Promise, minority};

/// Time after which a partitioned leader must have noticed: longer than a lease and an election.
const LEASE: Duration = Duration::from_secs(2);
/// Maximum clock error. It must not expire objects that are kept for an hour.
const CLOCK_MINUTES: u64 = 30;
/// Longest delay of one direction.
const DELAY_MAX: Duration = Duration::from_millis(40);

/// Both directions between two servers.
fn both(one: usize, other: usize) -> [Link; 2] {
    [(End::Server(one), End::Server(other)), (End::Server(other), End::Server(one))]
}

impl Loopback {
    pub(super) async fn fault(&mut self, context: &FaultContext, step: &Step) -> anyhow::Result<()> {
        let (leader, mut followers) = health::roles(&context.http, &self.cluster.addresses()).await?;
        let first = context.choose(followers.len());
        followers.rotate_left(first);
        let follower = followers[0];
        let length = step.length;
        context.timeline.begins(step.kind, leader, follower);
        match step.kind {
            Kind::KillLeader => self.kill(context, &[leader], length, &Files::Intact).await,
            Kind::KillFollower => self.kill(context, &[follower], length * 2, &Files::Intact).await,
            Kind::KillAll => {
                let all: Vec<usize> = (0..self.servers).collect();
                self.kill(context, &all, length / 4, &Files::Intact).await
            }
            Kind::Rolling => self.roll(context).await,
            Kind::PauseLeader => self.pause(leader, length).await,
            Kind::PauseFollower => self.pause(follower, length).await,
            Kind::MinorityLeads => {
                let minority = followers.iter().take(self.minority() - 1).chain([&leader]).copied().collect();
                self.split(context, &minority, length).await
            }
            Kind::MajorityLeads => {
                let minority = followers.iter().take(self.minority()).copied().collect();
                self.split(context, &minority, length).await
            }
            Kind::OneWay => self.cut([(End::Server(leader), End::Server(follower))], length).await,
            Kind::Bridge => {
                let (left, right) = self.halves(follower);
                let links = left.iter().flat_map(|one| right.iter().flat_map(|other| both(*one, *other)));
                self.cut(links.collect::<Vec<_>>(), length).await
            }
            Kind::Delay => self.delay(context, length).await,
            Kind::Reset => self.reset(length).await,
            Kind::SlowDisk => self.disk(context, follower, Disk::IsSlow(length / 20), length).await,
            Kind::HangingDisk => self.disk(context, leader, Disk::Hangs, length).await,
            Kind::FailingDisk => self.disk(context, leader, Disk::Fails, length / 2).await,
            Kind::Wipe => self.wipe(context, follower, length).await,
            Kind::Replace => self.replace(context, leader, follower).await,
            Kind::Transfer => {
                let leads = self.cluster.address(leader);
                health::transfer(&context.http, &leads, &Self::name(follower)).await;
                Ok(())
            }
            Kind::TornTail | Kind::FlipLog | Kind::FlipTables => {
                self.damage(context, step.kind, follower, length).await
            }
            Kind::KillAgent => self.kill_agent(context, length).await,
            Kind::LoseQuorum => self.lose_quorum(context, &followers).await,
            Kind::AgentAway => self.agent_away(context).await,
            Kind::Restore => self.restore(context, leader).await,
            Kind::RestartSwarm => self.restart_swarm(length).await,
            Kind::ClockJump => self.wrong_clock(context, leader, length).await,
            Kind::SlowLink | Kind::FarServer | Kind::LongCut | Kind::DropResponse => {
                anyhow::bail!("{} is not supported at this level", step.kind)
            }
            Kind::FullDisk => self.disk(context, leader, Disk::IsFull, length).await,
        }
    }

    pub(super) async fn kill(
        &mut self,
        context: &FaultContext,
        servers: &[usize],
        away: Duration,
        files: &Files,
    ) -> anyhow::Result<()> {
        for server in servers {
            self.cluster.kill(*server)?;
        }
        sleep(away).await;
        if let [one] = servers {
            return self.start_again(context, *one, files).await;
        }
        // Start all at once. Each must respond without depending on the others.
        for server in servers {
            self.spawn(*server)?;
        }
        for server in servers {
            let start = self.started(*server).await;
            restarts::judge(&context.verdict, &Self::name(*server), files, &start);
        }
        Ok(())
    }

    async fn roll(&mut self, context: &FaultContext) -> anyhow::Result<()> {
        for server in 0..self.servers {
            self.cluster.stop(server).await?;
            self.start_again(context, server, &Files::Intact).await?;
        }
        Ok(())
    }

    async fn pause(&mut self, server: usize, length: Duration) -> anyhow::Result<()> {
        let Some(pid) = self.cluster.pid(server) else { return Ok(()) };
        process::send(pid, Signal::Stop)?;
        sleep(length).await;
        process::send(pid, Signal::Continue)
    }

    async fn cut(&mut self, links: impl IntoIterator<Item = Link>, length: Duration) -> anyhow::Result<()> {
        self.links.cut(links);
        sleep(length).await;
        self.links.heal();
        Ok(())
    }

    /// The largest number of servers that is still a minority.
    fn minority(&self) -> usize {
        (self.servers - 1) / 2
    }

    /// Partitions off a minority and sends it requests that it must refuse.
    async fn split(
        &mut self,
        context: &FaultContext,
        minority: &BTreeSet<usize>,
        length: Duration,
    ) -> anyhow::Result<()> {
        let majority = (0..self.servers).filter(|server| !minority.contains(server));
        let links = majority.flat_map(|one| minority.iter().flat_map(move |other| both(one, *other)));
        self.links.cut(links);
        sleep(LEASE).await;
        let addresses = self.cluster.addresses();
        let mark = context.mint.below(1 << 30);
        let (verdict, http) = (&context.verdict, &context.http);
        // Query leadership now, because it may have changed just before the partition. A server that does not respond
        // may be the leader.
        let leads = minority.iter().map(async |server| {
            let says = health::leads(http, &addresses[*server]).await;
            says.unwrap_or(true).then_some(*server)
        });
        let leads: BTreeSet<usize> = join_all(leads).await.into_iter().flatten().collect();
        let probe = |server: &usize| {
            let led = leads.iter().any(|leader| leader != server);
            minority::probe(verdict, http, &addresses[*server], led, mark)
        };
        // The partition lasts until every probe has finished or timed out.
        join_all(minority.iter().map(probe)).await;
        sleep(length.saturating_sub(LEASE)).await;
        self.links.heal();
        Ok(())
    }

    /// Splits the servers other than `bridge` into two halves.
    fn halves(&self, bridge: usize) -> (Vec<usize>, Vec<usize>) {
        let others: Vec<usize> = (0..self.servers).filter(|server| *server != bridge).collect();
        let (left, right) = others.split_at(others.len() / 2);
        (left.to_vec(), right.to_vec())
    }

    async fn delay(&mut self, context: &FaultContext, length: Duration) -> anyhow::Result<()> {
        for one in 0..self.servers {
            for other in (0..self.servers).filter(|other| *other != one) {
                let by = context.between(Duration::ZERO, DELAY_MAX);
                self.links.delay([(End::Server(one), End::Server(other))], by);
            }
        }
        sleep(length).await;
        self.links.heal();
        Ok(())
    }

    async fn reset(&mut self, length: Duration) -> anyhow::Result<()> {
        const TIMES: u32 = 5;
        for _ in 0..TIMES {
            self.links.reset();
            sleep(length / TIMES).await;
        }
        Ok(())
    }

    async fn disk(
        &mut self,
        context: &FaultContext,
        server: usize,
        how: Disk,
        length: Duration,
    ) -> anyhow::Result<()> {
        let Some(hosts) = self.hosts.clone() else { return Ok(()) };
        let name = Self::name(server);
        hosts.disk(&name, how)?;
        sleep(length).await;
        hosts.heal(&name)?;
        // A server must exit after a failed sync, because the disk's contents are unknown.
        if how == Disk::Fails {
            self.cluster.kill(server)?;
            return self.start_again(context, server, &Files::Intact).await;
        }
        Ok(())
    }

    /// Makes the leader's clock jump and return. The leader must neither crash nor decide wrongly.
    async fn wrong_clock(
        &mut self,
        context: &FaultContext,
        server: usize,
        length: Duration,
    ) -> anyhow::Result<()> {
        let Some(hosts) = self.hosts.clone() else { return Ok(()) };
        let name = Self::name(server);
        let minutes = i64::try_from(context.mint.below(2 * CLOCK_MINUTES))? - CLOCK_MINUTES.cast_signed();
        hosts.clock(&name, minutes * 60)?;
        sleep(length).await;
        hosts.heal(&name)?;
        let lives = self.cluster.ended(server).is_none();
        context.verdict.expect(Promise::DamageTolerance, lives, || {
            format!("{name} exited after a clock jump of {minutes} min")
        });
        if lives { Ok(()) } else { self.start_again(context, server, &Files::Intact).await }
    }

    async fn wipe(&mut self, context: &FaultContext, server: usize, away: Duration) -> anyhow::Result<()> {
        self.cluster.kill(server)?;
        self.cluster.wipe(server)?;
        sleep(away / 2).await;
        self.start_again(context, server, &Files::Intact).await
    }

    /// Removes a follower from the membership under load, then lets it rejoin with an empty disk.
    async fn replace(&mut self, context: &FaultContext, leader: usize, server: usize) -> anyhow::Result<()> {
        let configuration = self.cluster.get(leader, "/v1/operator/raft/configuration").await;
        let id = configuration.ok().and_then(|known| id_of(&known, &Self::name(server)));
        if let Some(id) = id {
            let url = format!("{}/v1/operator/raft/peer?id={id}", self.cluster.address(leader));
            // If the removal fails, the member is wiped and replaced instead, which is also a valid test.
            let _ = context.http.ask(Method::DELETE, url, None).await;
        }
        self.wipe(context, server, Duration::from_millis(500)).await
    }

    async fn damage(
        &mut self,
        context: &FaultContext,
        kind: Kind,
        server: usize,
        away: Duration,
    ) -> anyhow::Result<()> {
        self.cluster.kill(server)?;
        let data = self.cluster.data_dir(server);
        let files = match kind {
            Kind::TornTail => {
                let (path, at) = damage::tear_tail(&damage::log_dir(&data), &context.mint)?;
                Files::Torn(format!("{} at {at}", path.display()))
            }
            Kind::FlipLog => match damage::flip_bit(&damage::log_dir(&data), &context.mint)? {
                Some((path, at)) => Files::LogFlipped(format!("{} at {at}", path.display())),
                None => Files::Intact,
            },
            _ => {
                let dir = match context.choose(2) {
                    0 => damage::tables_dir(&data),
                    _ => damage::snapshots_dir(&data),
                };
                match damage::flip_bit(&dir, &context.mint)? {
                    Some((path, at)) => Files::CopyFlipped(format!("{} at {at}", path.display())),
                    None => Files::Intact,
                }
            }
        };
        sleep(away / 4).await;
        self.start_again(context, server, &files).await
    }

    async fn kill_agent(&mut self, context: &FaultContext, away: Duration) -> anyhow::Result<()> {
        self.tasks.hold().await?;
        self.cluster.kill(self.agent)?;
        self.tasks.release()?;
        // Short enough that the node is not marked down, which a different promise covers.
        sleep(away / 8).await;
        self.spawn(self.agent)?;
        self.tasks.check_exit_code(&context.verdict).await;
        self.tasks.check(&context.verdict).await;
        Ok(())
    }

    async fn restart_swarm(&mut self, away: Duration) -> anyhow::Result<()> {
        let half: Vec<usize> = (0..self.swarm.len()).step_by(2).collect();
        half.iter().for_each(|agent| self.swarm.stop(*agent));
        sleep(away / 2).await;
        half.iter().for_each(|agent| self.swarm.start(*agent));
        Ok(())
    }
}
