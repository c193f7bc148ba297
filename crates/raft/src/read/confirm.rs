//! The read point of a leader: what it has told others to be committed, once a quorum says that it still leads.
//!
//! Why that suffices: whatever was acknowledged before the question was asked was acknowledged by this leader, which
//! applies before it answers, or by one before it, whose writes it has applied together with the first entry of its own
//! term. What anybody has read before was applied somewhere: here, or by a follower whom this leader had told that it is
//! committed; that follower may be ahead of this server, so what was told counts and not only what is applied. A later
//! leader would have needed votes of a quorum, and of those at least one voter that now says it has voted for nobody
//! after this leader, from what it saves before it answers any candidate.

use model::injected_faults::{self, Bug};
use openraft::ServerState;
use openraft::error::{CheckIsLeaderError, RaftError};

use super::{Asker, Point, ReadError};
use crate::network::client::Method;
use crate::store::log::Vote;
use crate::voters::{Verdict, Voters};

/// Under which vote this server leads, and who may confirm it.
struct Reign {
    vote: Vote,
    voters: Voters,
    point: Option<u64>,
}

impl Asker {
    /// The read point of this server, if it leads and a quorum says so.
    pub(super) async fn leader_point(&self) -> Point {
        let reign = self.reign()?;
        match reign.voters.grant(&self.peers, Method::Confirm, reign.vote).await {
            Verdict::Granted => {}
            Verdict::Refused => return Err(ReadError::NoQuorum),
            Verdict::Unknown => return self.point_by_heartbeat().await,
        }
        // This server counts as one that has voted for nobody else as well.
        if self.vote.confirms(&reign.vote) { Ok(reign.point) } else { Err(ReadError::NoLeader) }
    }

    fn reign(&self) -> Result<Reign, ReadError> {
        let metrics = self.core.metrics();
        let metrics = metrics.borrow();
        let leads = metrics.state == ServerState::Leader && metrics.vote.leader_id.node_id == self.me;
        let own = metrics.last_applied.filter(|applied| applied.leader_id == metrics.vote.leader_id);
        let Some(own) = own.filter(|_| leads && metrics.vote.committed) else {
            return Err(ReadError::NoLeader);
        };
        let voters = Voters::of(metrics.membership_config.membership(), self.me);
        // The state is published before openraft counts it as applied.
        let point = self.progress.borrow().applied.max(Some(own.index));
        let told = self.peers.announced().filter(|_| !injected_faults::is_active(Bug::ReadBehindFollowers));
        Ok(Reign { vote: metrics.vote, voters, point: point.max(told) })
    }

    /// The same by way of heartbeats, which voters of earlier versions know too.
    async fn point_by_heartbeat(&self) -> Point {
        match self.core.get_read_log_id().await {
            Ok((point, _applied)) => Ok(point.map(|log_id| log_id.index)),
            Err(RaftError::APIError(CheckIsLeaderError::ForwardToLeader(_))) => Err(ReadError::NoLeader),
            Err(RaftError::APIError(CheckIsLeaderError::QuorumNotEnough(_))) => Err(ReadError::NoQuorum),
            Err(RaftError::Fatal(_)) => Err(ReadError::Stopped),
        }
    }
}
