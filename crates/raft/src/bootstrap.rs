//! Forms a cluster with the peers, joins an existing one, or resumes.
//!
//! The task runs until the server stops and keeps the membership current: it reports a changed address or version to
//! the leader, and asks to be promoted while the server is a learner that does not stand by.

pub(crate) mod address;
pub(crate) mod formation;
pub(crate) mod greet;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::FeatureLevel;
use openraft::errors::{InitializeError, RaftError};
use sorting::Inserted;

use self::formation::Step;
use crate::inner::Inner;
use crate::known_peers::Direct;
use crate::leadership::{member_of, members_of};
use crate::member::Member;
use crate::network::frame::JoinReply;
use crate::network::method::Method;
use crate::network::peers::call;
use crate::{copy, membership};
use openraft::rt::WatchReceiver;

/// Interval between rounds while there is no cluster.
const FORMING: Duration = Duration::from_millis(150);
/// Interval for a single server, which waits for no peer.
const ALONE: Duration = Duration::from_millis(5);
/// Minimum interval between checks of the membership once the server is a member.
const SETTLED: Duration = Duration::from_millis(500);
const JOIN_LIMIT: Duration = Duration::from_secs(15);
/// The most redirects from one supposed leader to the next.
const MAX_REDIRECTS: usize = 4;

/// Runs until it is aborted.
pub(crate) async fn run(inner: Arc<Inner>) {
    let (mut server, mut missing) = (inner.core.server_metrics(), inner.election_timer.missing());
    loop {
        missing.mark_unchanged();
        let is_joint = server.borrow_and_update().membership_config.membership().get_joint_config().len() > 1;
        let settled = step(&inner).await;
        let forming = if inner.options.bootstrap_expect == 1 { ALONE } else { FORMING };
        tokio::time::sleep(if settled { SETTLED } else { forming }).await;
        // Another round decides the same until the membership or the leader changes.
        if settled && !is_joint && !inner.departing.load(Ordering::Acquire) {
            tokio::select! {
                biased;
                Ok(()) = server.changed() => {}
                Ok(()) = missing.changed() => {}
                else => return,
            }
        }
    }
}

/// Runs one round. Returns true if the membership needs no change.
async fn step(inner: &Inner) -> bool {
    if inner.departing.load(Ordering::Acquire) {
        membership::end_change(inner).await;
        return true;
    }
    if inner.identity.has_left() {
        // Coming back by itself would undo the operator's removal.
        if inner.may_log(inner.me.id) {
            tracing::warn!(
                "this server was removed from its cluster; remove `server` from its data directory to join again"
            );
        }
        return false;
    }
    let leader = inner.leader();
    let is_namesake = |other: &Member| other.name == inner.me.name && other.id != inner.me.id;
    let (mine, has_log, members) = {
        let metrics = inner.core.metrics();
        let metrics = metrics.borrow_watched();
        (member_of(&metrics, inner.me.id), metrics.last_log_index.is_some(), members_of(&metrics))
    };
    if let Some(mine) = mine {
        // The leader removes the namesake, which is this server before it was wiped, when this one asks to join.
        let has_its_place = mine.voter
            || membership::stands_by(inner, &mine, members.len()) && !members.iter().any(is_namesake);
        let right = has_its_place && Member { voter: false, ..mine } == inner.me;
        if right && leader.is_some() {
            membership::end_change(inner).await;
            return true;
        }
        greet::round(inner).await;
        if !right {
            join(inner, leader).await;
        } else if let Some(leader) = leader_without(inner) {
            tracing::info!(leader = leader.name, "the cluster dropped this server; joining again");
            join(inner, Some(leader)).await;
        }
        if !right || copy::is_named_elsewhere(inner) {
            copy::give_way(inner).await;
        }
        return false;
    }
    greet::round(inner).await;
    match inner.identity.cluster_id() {
        None => form_or_adopt(inner).await,
        Some(_) if inner.identity.is_initializer() && !has_log => initialize(inner).await,
        Some(_) => join(inner, None).await,
    }
    false
}

async fn form_or_adopt(inner: &Inner) {
    let clusters: BTreeSet<String> = inner
        .known
        .all()
        .into_iter()
        .filter_map(|peer| peer.direct)
        .filter(Direct::is_fresh)
        .filter_map(|direct| direct.cluster)
        .inserted();
    if clusters.len() > 1 {
        if inner.may_log(inner.me.id) {
            tracing::error!(?clusters, "the seeds are of different clusters; this server joins none");
        }
        return;
    }
    if let Some(cluster) = clusters.first() {
        match inner.identity.adopt(cluster, false) {
            Ok(()) => tracing::info!(cluster, "found the cluster"),
            Err(error) => (inner.options.fatal)(&error.to_string()),
        }
        return;
    }
    let promise = greet::ids(inner);
    let expect = inner.options.bootstrap_expect;
    match formation::decide(inner.me.id, expect, promise.as_deref(), &greet::views(inner)) {
        Step::Wait => {}
        Step::Promise(set) => make_promise(inner, &set),
        Step::Form(set) => {
            let cluster = disk::host::mint().to_string();
            tracing::info!(cluster, servers = set.len(), "all first members agree; starting the cluster");
            match inner.identity.adopt(&cluster, true) {
                Ok(()) => initialize(inner).await,
                Err(error) => (inner.options.fatal)(&error.to_string()),
            }
        }
    }
}

fn make_promise(inner: &Inner, set: &[u64]) {
    let known: BTreeMap<u64, Member> = inner
        .known
        .members()
        .into_iter()
        .chain([inner.me.clone()])
        .map(|member| (member.id, member))
        .inserted();
    let members: Option<Vec<Member>> = set.iter().map(|id| known.get(id).cloned()).collect();
    let Some(members) = members else { return };
    match inner.identity.make_promise(&members) {
        Ok(true) => tracing::info!(?set, "agreed on the first members of the cluster"),
        Ok(false) => tracing::error!(?set, "this server has already agreed on other first members"),
        Err(error) => (inner.options.fatal)(&error.to_string()),
    }
}

async fn initialize(inner: &Inner) {
    let Some(promise) = inner.identity.promise() else {
        return;
    };
    let members: BTreeMap<u64, Member> = promise.into_iter().map(|member| (member.id, member)).inserted();
    match inner.core.initialize(members).await {
        // Not allowed means that a log or a vote is there: the cluster began before a restart.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
        Err(error) => tracing::error!(%error, "the cluster could not be initialized"),
    }
}

/// Asks the leader to add or update this server. The caller retries.
async fn join(inner: &Inner, leader: Option<Member>) {
    let mut next = leader.or_else(|| reported_leader(inner));
    for _redirect in 0..MAX_REDIRECTS {
        // The notice of a removal may have come since this round began.
        let Some(leader) = next.take().filter(|_| !inner.identity.has_left()) else { return };
        let reply = if leader.id == inner.me.id {
            Ok(membership::join(inner, inner.me.clone()).await)
        } else if let Err(too_old) = present_level(inner, &leader).check_served() {
            if inner.may_log(leader.id) {
                tracing::error!("this server cannot work with the leader {}, which {too_old}", leader.name);
            }
            return;
        } else {
            let me = inner.me.clone();
            call(&inner.peers, &leader.rpc_addr, leader.id, Method::Join, me, JOIN_LIMIT).await
        };
        match reply {
            Ok(JoinReply::Accepted { voter }) => {
                tracing::info!(leader = leader.name, voter, "the leader accepted this server");
            }
            Ok(JoinReply::NotLeader { leader: Some(other) }) if other.id != leader.id => next = Some(other),
            Ok(JoinReply::NotLeader { .. } | JoinReply::Busy) => {}
            Ok(JoinReply::Refused { why }) => {
                if inner.may_log(leader.id) {
                    tracing::error!(leader = leader.name, why, "the leader refuses this server");
                }
            }
            Err(status) => tracing::debug!(leader = leader.name, %status, "the leader did not answer a join"),
        }
    }
}

/// The membership learns of a server's upgrade later than its greetings show it.
fn present_level(inner: &Inner, server: &Member) -> FeatureLevel {
    let direct = inner.known.all().into_iter().filter_map(|peer| peer.direct);
    let greeted = direct.map(|direct| direct.greeting.me).find(|other| other.id == server.id);
    greeted.as_ref().unwrap_or(server).feature_level()
}

/// The leader of this cluster, if it dropped this server while it was away.
fn leader_without(inner: &Inner) -> Option<Member> {
    let cluster = inner.identity.cluster_id()?;
    let direct = inner.known.all().into_iter().filter_map(|peer| peer.direct);
    let mut leaders = direct.filter(|direct| {
        let says = &direct.greeting;
        let leads = says.leader.as_ref().is_some_and(|leader| leader.id == says.me.id);
        direct.is_fresh() && direct.cluster.as_ref() == Some(&cluster) && leads
    });
    let leader = leaders.next().filter(|direct| !direct.greeting.members.contains(&inner.me.id))?;
    Some(leader.greeting.me)
}

/// The leader that others of this cluster named last.
fn reported_leader(inner: &Inner) -> Option<Member> {
    let cluster = inner.identity.cluster_id()?;
    let direct = inner.known.all().into_iter().filter_map(|peer| peer.direct);
    let ours = direct.filter(|direct| direct.is_fresh() && direct.cluster.as_ref() == Some(&cluster));
    ours.filter_map(|direct| direct.greeting.leader).next()
}
