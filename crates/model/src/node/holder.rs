//! Which running agent holds a node's id, and which agents are copies of it. See `docs/internals/node-identity.md`.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Node;

/// The most copies that a node lists. One that has left the list still knows that it was refused.
pub const COPIES_MAX: usize = 16;
/// The most marks that an agent keeps and shows.
pub const MARKS_MAX: usize = 256;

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

impl Claim {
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

    /// The entry for the node's list of copies. It replaces that of an earlier run of the same copy.
    pub fn as_copy(&self, node: &Node, address: &str) -> NodeAgent {
        self.entry(node.copies.iter().map(|copy| copy.run).rfind(|run| self.marks.contains(run)), address)
    }

    fn entry(&self, follows: Option<Uuid>, address: &str) -> NodeAgent {
        let mark = self.marks.last().copied().unwrap_or_default();
        NodeAgent { run: self.run, mark, follows: follows.unwrap_or_default(), address: address.to_owned() }
    }
}

impl Node {
    /// Tells an operator of a copy at this address, and what to do.
    pub fn copy_advice(&self, address: &str) -> String {
        let holder = self.holder.as_ref().map_or(&self.http_addr, |holder| &holder.address);
        format!(
            "The agent at {address} is a copy of client {} at {holder}, and starts nothing. {NEW_ID_ADVICE} \
             `drover node copies {}` has the other choices.",
            self.name,
            self.id.short()
        )
    }
}

/// How a copy becomes a node of its own.
pub const NEW_ID_ADVICE: &str = "To give it an id of its own, stop it, run it once with -end-tasks, and remove \
    `client` and `alloc` from its data directory.";
