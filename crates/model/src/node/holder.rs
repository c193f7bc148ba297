//! Which running agent holds a node's id, and which agents are copies of it. See `docs/internals/node-identity.md`.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Node;
use crate::injected_faults::{self, Bug};
use crate::shell::drover;

/// The most copies that a node lists. One that has left the list still knows that it was refused.
pub const COPIES_MAX: usize = 16;
/// The most marks that an agent keeps and shows.
pub const MARKS_MAX: usize = 256;
/// How long a new agent waits while a server cannot be asked. A holder leaves a silent server within this time.
pub const SERVER_PATIENCE: Duration = Duration::from_secs(9);

/// One run of an agent, as the servers store it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeAgent {
    /// New at each start of the agent.
    pub run: Uuid,
    /// The newest mark on its disk. That is `run`, unless the disk was full; nil if it has none.
    pub mark: Uuid,
    /// The run from which it has taken the node over.
    pub follows: Uuid,
    /// Where an operator finds its machine.
    pub address: String,
}

/// What an agent says of itself when it opens a session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Claim {
    /// New at each start of the agent.
    pub run: Uuid,
    /// The runs that its data directory has seen, the oldest first.
    pub marks: Vec<Uuid>,
    /// The run that a server has first called a copy; nil if none has since the last admission.
    pub refused: Uuid,
    /// The last admitted run used the same directory in the same boot, so its lock proves that it has ended.
    pub is_restart: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClaimVerdict {
    /// It holds the node already.
    Holder,
    /// It becomes the holder, unless another agent still answers for the node.
    Successor,
    Copy,
}

/// What the servers have found when they pinged a node's other agents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pings {
    Answered,
    Unanswered,
    /// No agent has answered, and for this long one of the servers could not be asked.
    ServerSilent(Duration),
}

/// Whether an agent may register as its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    Admitted,
    /// It is a copy.
    Refused,
    /// It has to try again.
    Undecided,
}

impl Claim {
    /// The pings matter only for a [successor](ClaimVerdict::Successor).
    pub fn admission(&self, node: Option<&Node>, pings: Pings) -> Admission {
        match (self.verdict(node), pings) {
            (ClaimVerdict::Copy, _) | (ClaimVerdict::Successor, Pings::Answered) => Admission::Refused,
            (ClaimVerdict::Successor, Pings::ServerSilent(time))
                if time < SERVER_PATIENCE
                    && node.is_some_and(|node| self.waits_for_holder(node))
                    && !injected_faults::is_active(Bug::SilentServerAdmitsCopy) =>
            {
                Admission::Undecided
            }
            (ClaimVerdict::Holder | ClaimVerdict::Successor, _) => Admission::Admitted,
        }
    }

    /// True if the node's holder may only be between two sessions, and gets time to answer.
    pub fn waits_for_holder(&self, node: &Node) -> bool {
        !self.is_restart && !node.is_unreachable()
    }

    /// `node` is `None` if the servers do not know the id.
    pub fn verdict(&self, node: Option<&Node>) -> ClaimVerdict {
        let holder = node.and_then(|node| node.holder.as_deref());
        let since_holder = match holder {
            Some(holder) if holder.run == self.run => return ClaimVerdict::Holder,
            Some(holder) if !holder.mark.is_nil() => {
                match self.marks.iter().position(|mark| *mark == holder.mark) {
                    Some(at) => &self.marks[at + 1..],
                    None => return ClaimVerdict::Copy,
                }
            }
            _ => &self.marks,
        };
        // A refusal from before the holder's mark does not count, because an operator has overruled it.
        let copies = node.into_iter().flat_map(|node| &node.copies).map(|copy| copy.run);
        // Without a holder, a listed run among the marks may be that of the machine from which this one has taken over.
        let copies = copies.filter(|run| holder.is_some() || *run == self.run);
        match copies.chain([self.refused]).any(|run| run == self.run || since_holder.contains(&run)) {
            true => ClaimVerdict::Copy,
            false => ClaimVerdict::Successor,
        }
    }

    /// The entry that makes this agent the holder of `node`.
    pub fn as_holder(&self, node: Option<&Node>, address: &str) -> NodeAgent {
        let holder = node.and_then(|node| node.holder.as_deref());
        // Only connecting again, by whichever way, needs no write.
        let own = holder.filter(|holder| holder.run == self.run).cloned();
        own.unwrap_or_else(|| self.entry(holder.map(|holder| holder.run), address))
    }

    /// The entry that the node's list of copies lacks, if any. It replaces that of an earlier run of the same copy.
    pub fn to_list(&self, node: &Node, address: &str) -> Option<NodeAgent> {
        let earlier = node.copies.iter().map(|copy| copy.run).rfind(|run| self.marks.contains(run));
        // More copies than the list holds would push each other out, with a write each time.
        let has_room = node.copies.len() < COPIES_MAX || earlier.is_some() || self.refused.is_nil();
        let is_new = node.copies.iter().all(|known| known.run != self.run);
        (has_room && is_new).then(|| self.entry(earlier, address))
    }

    fn entry(&self, follows: Option<Uuid>, address: &str) -> NodeAgent {
        let mark = self.marks.last().copied().unwrap_or_default();
        NodeAgent { run: self.run, mark, follows: follows.unwrap_or_default(), address: address.to_owned() }
    }
}

impl Node {
    pub(super) fn holder_address(&self) -> &str {
        self.holder.as_ref().map_or(&self.http_addr, |holder| &holder.address)
    }

    /// Tells an operator of a copy at this address, and what to do.
    pub fn copy_advice(&self, address: &str) -> String {
        let copies = drover("node copies").argument(self.id.short());
        // The usual advice would remove the data of what is probably the real machine.
        if self.awaits_admission() {
            return format!(
                "{} The agent at {address} has the same id, and may be that former machine. It is refused, and its \
                 tasks run on. `{copies}` shows how to give the node back to it.",
                self.admission_advice()
            );
        }
        let holder = self.holder_address();
        let caution = if holder == address { SAME_MACHINE_ADVICE } else { "" };
        format!(
            "The agent at {address} is a copy of client {} at {holder}, and starts nothing. {caution}{NEW_ID_ADVICE} \
             `{copies}` has the other choices.",
            self.name
        )
    }
}

/// It comes before [`NEW_ID_ADVICE`], which would remove the real machine's data.
pub const SAME_MACHINE_ADVICE: &str = "If it is the node's own machine, its disk was rolled back or client/marks.json \
    is damaged or lost: remove nothing, and use `drover node copies -admit`. Otherwise it is a clone. ";

/// How a copy becomes a node of its own.
pub const NEW_ID_ADVICE: &str = "To give it an id of its own, stop it, run it once with -end-tasks, and remove \
    `client` and `alloc` from its data directory. If it has a directory `cluster` there, run `drover cluster reset` \
    and join again instead.";
