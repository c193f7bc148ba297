//! Server health: each server probes all others once a second. Raft detects failures separately and does not use this.

pub(crate) mod large_probes;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use controllers::clock_skew::ClockSkew;
use controllers::health::{self, Fault, Report};
use controllers::leader::Now;
use proto::v1::{AliveBatch, Condition, Follower};
use raft::{Following, Member};
use runtime::Ticks;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use transport::Lane;

use crate::{App, Servers};

/// Interval and timeout of a probe.
const PROBE: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Health {
    /// The results of the last round of probes, by server id.
    round: ArcSwap<BTreeMap<u64, Arc<ProbeResult>>>,
    /// Notified after each round in which a server was silent.
    unanswered: Notify,
    /// Notified after each round in which this server's disk was full.
    own_disk_full: Notify,
    /// The ids of the servers that answer only small probes.
    large_probes_lost: ArcSwap<Vec<u64>>,
}

#[derive(Clone)]
pub struct ProbeResult {
    /// The server's last report; all zero if it has never answered.
    pub condition: Condition,
    pub fault: Option<Fault>,
    /// When the server last changed between healthy and unhealthy, ns since 1970.
    pub since_ns: i64,
    /// How far its clock is ahead of this server's.
    pub(crate) skew: ClockSkew,
    /// What its clock showed at this server's tick 0, ns since 1970. It stays while that server is silent.
    clock_origin_ns: Option<i64>,
}

/// Probes all servers until this server stops.
pub(crate) async fn probe(app: Arc<App>, cancel: CancellationToken) {
    let mut before = BTreeMap::new();
    loop {
        let servers = app.raft.servers();
        let answers = futures::future::join_all(servers.iter().map(|server| ask_timed(&app, server))).await;
        let config = app.state().autopilot_configuration();
        let (mut reports, mut round) = (BTreeMap::new(), BTreeMap::new());
        for (server, (answer, answered)) in servers.iter().zip(answers) {
            let mut seen = Arc::unwrap_or_clone(app.servers().seen(server.id));
            let mut fault = answer.as_ref().err().copied();
            if let Ok(condition) = answer {
                let Condition { applied, last_contact_ms, disk_full, .. } = condition;
                // With long raft timeouts or slow links, a normal gap between heartbeats would exceed the threshold.
                let normal = app.raft.stretched(Duration::from_millis(app.options.raft.election_max_ms));
                let last_contact_ms =
                    if Duration::from_millis(last_contact_ms) > normal { last_contact_ms } else { 0 };
                let report = Report { applied, last_contact_ms, disk_full };
                fault = health::fault(server.id, &report, &before, &config);
                reports.insert(server.id, report);
                seen.skew.note(condition.time_ns, Now { wall_ns: app.clock.machine_ns(), ..app.now() });
                if let Some(answered) = answered.filter(|_| server.id != app.raft.server_id()) {
                    seen.clock_origin_ns = Some(condition.time_ns.saturating_sub(answered.as_ns()));
                }
                seen.condition = condition;
            }
            if fault.is_some() != seen.fault.is_some() {
                seen.since_ns = app.clock.now_ns();
                if let Some(fault) = fault.filter(|_| app.leads()) {
                    tracing::warn!(server = server.name, "a server is not healthy: {fault}");
                }
            }
            round.insert(server.id, Arc::new(ProbeResult { fault, ..seen }));
        }
        before = reports;
        app.clock.compare(round.values().filter_map(|seen| seen.clock_origin_ns).collect());
        let is_unanswered = round.values().any(|seen| seen.fault == Some(Fault::Silent));
        app.health.round.store(Arc::new(round));
        if is_unanswered {
            app.health.unanswered.notify_one();
        }
        if app.servers().seen(app.raft.server_id()).fault == Some(Fault::DiskFull) {
            app.health.own_disk_full.notify_waiters();
        }
        tokio::select! {
            () = cancel.cancelled() => return,
            () = tokio::time::sleep(PROBE) => {}
        }
    }
}

/// Also returns when the response has come, unless it took so long that it says little about the other's clock.
async fn ask_timed(app: &App, server: &Member) -> (Result<Condition, Fault>, Option<Ticks>) {
    let asked = app.clock.ticks();
    let answer = ask(app, server).await;
    (answer, Some(app.clock.ticks()).filter(|answered| answered.since(asked) < PROBE))
}

/// Probes one server.
pub(crate) async fn ask(app: &App, server: &Member) -> Result<Condition, Fault> {
    if server.id == app.raft.server_id() {
        return Ok(app.servers().condition());
    }
    let mut client = app.peers.client(&server.rpc_addr, Lane::Liveness).map_err(|_| Fault::Silent)?;
    let nothing = AliveBatch { server_id: app.raft.server_id(), probe: true, ..AliveBatch::default() };
    let Ok(Ok(answer)) = tokio::time::timeout(app.raft.stretched(PROBE), client.alive(nothing)).await else {
        return Err(Fault::Silent);
    };
    answer.into_inner().condition.ok_or(Fault::Silent)
}

fn follower(follower: &raft::Follower) -> Follower {
    Follower {
        id: follower.id,
        round_trip_us: u64::try_from(follower.round_trip.as_micros()).unwrap_or(u64::MAX),
        entries_behind: follower.entries_behind,
        current: follower.following == Following::Current,
        obstacle: match follower.following {
            Following::NotGaining(obstacle) => obstacle.to_string(),
            Following::Current | Following::Gaining => String::new(),
        },
    }
}

impl Servers<'_> {
    /// This server's own health report.
    pub fn condition(self) -> Condition {
        let stats = self.app.raft.stats();
        // A long transfer holds up the answers that count as a leader's contact. One without a majority gives way.
        let last_contact = if self.app.leads() { Duration::ZERO } else { self.app.raft.last_contact() };
        Condition {
            term: stats.term,
            time_ns: self.app.clock.machine_ns(),
            applied: stats.applied_log_index.unwrap_or(0),
            last_contact_ms: u64::try_from(last_contact.as_millis()).unwrap_or(u64::MAX),
            disk_full: self.app.raft.is_disk_full(),
            large_probes_lost: self.app.health.large_probes_lost.load().to_vec(),
            serf_port: self.app.options.serf_port.into(),
            backup_failure: self.app.leader.backup_failure.lock().clone(),
            backups: self.app.backup_notes.report(),
            ca_pin: self.app.machines().own_ca_pin(),
            has_notifications: Some(self.app.options.notifications.is_some()),
            notes: self.app.attention().own_notes(),
            followers: self.app.raft.followers().iter().map(follower).collect(),
        }
    }

    /// How the other servers follow the leader. A follower knows from its probes.
    pub fn followers(self) -> Vec<Follower> {
        match self.known_leader() {
            Some(leader) if leader.id != self.app.raft.server_id() => {
                self.seen(leader.id).condition.followers.clone()
            }
            _ => self.app.raft.followers().iter().map(follower).collect(),
        }
    }

    /// Why the leader's last scheduled backup failed; empty if it did not. A follower knows from its probes.
    pub(crate) fn backup_failure(self) -> String {
        match self.known_leader() {
            Some(leader) if leader.id != self.app.raft.server_id() => {
                self.seen(leader.id).condition.backup_failure.clone()
            }
            _ => self.app.leader.backup_failure.lock().clone(),
        }
    }

    /// A server's health at the last probe.
    pub fn seen(self, server: u64) -> Arc<ProbeResult> {
        let fault = (server != self.app.raft.server_id()).then_some(Fault::Silent);
        let unprobed = || ProbeResult {
            condition: Condition::default(),
            fault,
            since_ns: self.app.started_ns,
            skew: ClockSkew::default(),
            clock_origin_ns: None,
        };
        self.app.health.round.load().get(&server).cloned().unwrap_or_else(|| Arc::new(unprobed()))
    }

    /// True if the server answered the last probe.
    pub fn reachable(self, server: u64) -> bool {
        self.seen(server).fault != Some(Fault::Silent)
    }

    /// Waits for a round of probes in which a server was silent. Only one task may wait.
    pub(crate) async fn probe_unanswered(self) {
        self.app.health.unanswered.notified().await;
    }

    /// Waits for a round of probes in which this server's disk was full.
    pub(crate) async fn probe_found_own_disk_full(self) {
        self.app.health.own_disk_full.notified().await;
    }

    /// The leader, if this server hears one. A leader without a majority does not count.
    pub fn known_leader(self) -> Option<Member> {
        self.app.leadership.borrow().leader.clone()
    }

    /// Returns whether there is a leader and all members are healthy, and how many more voters may fail.
    pub fn cluster_health(self) -> (bool, usize) {
        if self.known_leader().is_none() {
            return (false, 0);
        }
        let members = self.app.raft.members();
        let healthy = |member: &Member| self.seen(member.id).fault.is_none();
        let voters = || members.iter().filter(|member| member.voter);
        let spare = voters().filter(|voter| healthy(voter)).count().saturating_sub(voters().count() / 2 + 1);
        (members.iter().all(healthy), spare)
    }
}
