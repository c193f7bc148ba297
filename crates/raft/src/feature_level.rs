//! Keeps servers that lack a feature level apart from a log that needs it. See `docs/internals/feature-levels.md`.
//!
//! The leader checks the members and admits new ones under one lock, so no older server can join between the check and
//! the command that raises the level.

use std::time::Duration;

use model::FeatureLevel;
use openraft::rt::WatchReceiver;
use sorting::SliceOrder;

use crate::bootstrap::greet;
use crate::inner::Inner;
use crate::leadership::members_of;
use crate::member::Member;
use crate::network::frame::{Frame, Greeting, JoinReply};
use crate::network::method::Method;
use crate::network::peers::call;

/// How long the check waits for a membership change to end.
const TURN_LIMIT: Duration = Duration::from_secs(2);
/// How long a member may take to say what it runs.
const ASK_LIMIT: Duration = Duration::from_millis(800);

/// The level that a leader may have proposed in its term, whether or not the command is applied yet.
#[derive(Debug, Default)]
pub(crate) struct AgreedLevel {
    term: u64,
    level: FeatureLevel,
}

/// Why the feature level cannot rise yet.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LevelError {
    /// Only the leader raises the level.
    #[error("not the leader")]
    NotLeader,
    /// A membership change is under way.
    #[error("a membership change is under way")]
    Busy,
    /// The names of the members that do not know the level.
    #[error("upgrade these servers first: {}", .0.join(", "))]
    Older(Vec<String>),
    /// The names of the members that did not confirm the level.
    #[error("start these servers with the new release, or remove them: {}", .0.join(", "))]
    Silent(Vec<String>),
}

/// The names of the members that last reported a level below `level`, sorted.
pub(crate) fn members_below(inner: &Inner, level: FeatureLevel) -> Vec<String> {
    let members = members_of(&inner.core.metrics().borrow_watched());
    // The membership learns of this server's own upgrade only a moment after its start.
    let current = members.into_iter().map(|one| if one.id == inner.me.id { inner.me.clone() } else { one });
    let mut names: Vec<String> =
        current.filter(|one| one.feature_level() < level).map(|one| one.name).collect();
    names.order();
    names
}

/// Checks that every member knows `level`, and admits no server without it for the rest of the term.
pub(crate) async fn agree(inner: &Inner, level: FeatureLevel) -> Result<(), LevelError> {
    // A learner may hold the lock for seconds, so look first whether waiting can be of use.
    none_below(inner, level)?;
    let turn = tokio::time::timeout(TURN_LIMIT, inner.change.lock()).await;
    let mut agreed = turn.map_err(|_elapsed| LevelError::Busy)?;
    let leadership = inner.leadership.borrow().clone();
    if !leadership.is_leader {
        return Err(LevelError::NotLeader);
    }
    none_below(inner, level)?;
    let (members, founders) = {
        let metrics = inner.core.metrics();
        let metrics = metrics.borrow_watched();
        (members_of(&metrics), metrics.membership_config.log_id().is_some_and(|at| at.index == 0))
    };
    // The membership does not show a server that was stopped and given the older program again. Founders are not
    // asked, so that a new cluster has its level even if one of them fails at once.
    if !founders {
        let others = members.iter().filter(|member| member.id != inner.me.id);
        let asked =
            others.map(async |member| (!confirms(inner, member, level).await).then(|| member.name.clone()));
        let mut silent: Vec<String> = futures::future::join_all(asked).await.into_iter().flatten().collect();
        silent.order();
        if !silent.is_empty() {
            return Err(LevelError::Silent(silent));
        }
    }
    *agreed = AgreedLevel { term: leadership.term, level };
    Ok(())
}

/// The answer to a server that asks to join, if its level keeps it out for now or for good.
pub(crate) fn objection(inner: &Inner, agreed: &AgreedLevel, member: &Member) -> Option<JoinReply> {
    // Read the leadership first: once the leader has caught up, its state shows what earlier leaders raised.
    let leadership = inner.leadership.borrow().clone();
    let (known, needed) = (member.feature_level(), inner.machine.publisher.state().feature_level());
    if let Err(too_old) = known.check_served() {
        return Some(JoinReply::Refused { why: format!("server {} {too_old}", member.name) });
    }
    if known < needed {
        let why = format!(
            "the cluster is at feature level {needed}, and server {} knows only level {known}; upgrade it",
            member.name
        );
        return Some(JoinReply::Refused { why });
    }
    let may_be_raised = !leadership.is_leader || (agreed.term == leadership.term && known < agreed.level);
    (may_be_raised && known < inner.me.feature_level()).then_some(JoinReply::Busy)
}

fn none_below(inner: &Inner, level: FeatureLevel) -> Result<(), LevelError> {
    let older = members_below(inner, level);
    if older.is_empty() { Ok(()) } else { Err(LevelError::Older(older)) }
}

/// Whether the program that runs as `member` now knows `level`.
async fn confirms(inner: &Inner, member: &Member, level: FeatureLevel) -> bool {
    let answer: Result<Frame<Greeting>, _> =
        call(&inner.peers, &member.rpc_addr, member.id, Method::Greet, greet::greeting(inner), ASK_LIMIT)
            .await;
    answer.is_ok_and(|frame| frame.body.me.id == member.id && frame.body.me.feature_level() >= level)
}
