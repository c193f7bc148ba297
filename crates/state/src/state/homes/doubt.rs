//! Says whether a restore has left it in doubt that a job's own volume does not exist yet.

use model::injected_faults::{self, Bug};
use model::job::own_volumes::owner_of;
use model::{Job, Node};

use crate::{Rule, State};

/// Why a new volume could take the place of one that the servers have forgotten.
#[derive(Debug, Clone, Copy)]
pub enum Doubt<'a> {
    /// The servers still wait for the nodes' inventories.
    Inventories,
    /// This node has not sent its own.
    LateNode(&'a Node),
    /// This node has such a volume. It was given up before the backup, but the job may have returned to it since.
    Unclaimed(&'a Node),
    /// The servers are new, and a node that joined after the backup may still call them.
    UnknownNodes,
}

impl Doubt<'_> {
    /// True if [`crate::Operation::EndDoubt`] ends it. The others end when a node reports, or is purged.
    pub fn can_be_ended(self) -> bool {
        matches!(self, Doubt::Unclaimed(_) | Doubt::UnknownNodes)
    }
}

impl State {
    /// `volume` is one of the job's own that no node has claimed.
    pub fn doubt(&self, job: &Job, volume: &str) -> Option<Doubt<'_>> {
        let takeover = self.takeover()?;
        if let Some(node) = self.node_with_unknown_volumes(job) {
            return Some(Doubt::LateNode(node));
        }
        if takeover.awaits_nodes {
            return Some(Doubt::Inventories);
        }
        if !self.has_rule(Rule::FilesBindMembers) || takeover.undoubted_jobs.contains(&owner_of(volume)?) {
            return None;
        }
        let holder = self.nodes().find(|node| node.dynamic_volumes.contains_key(volume));
        let awaits = self.awaits_unknown_nodes() && !injected_faults::is_active(Bug::UnknownNodesNotAwaited);
        holder.map(|node| Doubt::Unclaimed(node)).or(awaits.then_some(Doubt::UnknownNodes))
    }

    /// True on new servers, from a restore until the leader has noted that no more nodes are asked for an inventory.
    pub fn awaits_unknown_nodes(&self) -> bool {
        self.has_rule(Rule::FilesBindMembers)
            && self.takeover().is_some_and(|takeover| takeover.may_lack_nodes && !takeover.has_met_all_nodes)
    }
}
