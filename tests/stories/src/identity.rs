//! The steps in which a machine is not the node that it was, or not the only one.
//!
//! | step | what happens |
//! |---|---|
//! | `clone NODE` | A copy of its disk starts while it answers, and tries to become the node every second. |
//! | `restart NODE` | Its agent and those of its copies start again. Tasks run on. |
//! | `lose-state NODE` | Its agent ends its tasks, and joins with a new id. |
//! | `reclaim NODE` | An operator gives it the place of its former node. |

use model::NodeId;
use model::node::holder::{Claim, ClaimVerdict, NodeAgent};
use state::{Command, Operation};
use uuid::Uuid;

use crate::machine::Machine;
use crate::world::World;

impl World {
    pub(crate) fn change_identity(&mut self, verb: &str, name: &str) {
        let Some(at) = self.machines.iter().position(|machine| machine.node.name == name && !machine.dead)
        else {
            return;
        };
        let (seed, former_name) = (self.seed(), format!("former-{name}"));
        let machine = &mut self.machines[at];
        match verb {
            // A fresh copy of a node that does not answer looks like its reboot.
            "clone"
                if machine.connected() && !machine.has_changed && self.state.node(machine.id).is_some() =>
            {
                machine.copies.push(started(&machine.claim, seed.0));
                self.try_copies(at);
            }
            "restart" => {
                for (claim, number) in machine.copies.iter_mut().chain([&mut machine.claim]).zip(0..) {
                    *claim = started(claim, seed.uuid(number));
                }
                machine.has_changed = true;
            }
            "lose-state" => {
                let mut fresh = Machine::new(NodeId(seed.0), name, std::iter::empty());
                fresh.node = model::Node { id: fresh.id, ..machine.node.clone() };
                self.step(&format!("die {name}"));
                self.machines[at].node.name = former_name;
                self.machines.push(fresh);
            }
            "reclaim" => {
                let node_id = machine.id;
                if let Some(former) = self.machines.iter().rfind(|other| other.node.name == former_name) {
                    self.apply(Command::Operate {
                        operation: Operation::ReclaimNode { node_id, former: former.id, seed },
                    });
                }
            }
            _ => {}
        }
    }

    /// The entry with which a machine's agent registers.
    pub(crate) fn holder_entry(&mut self, at: usize) -> NodeAgent {
        let machine = &self.machines[at];
        let node = self.state.node(machine.id).map(|node| &**node);
        if machine.claim.verdict(node) == ClaimVerdict::Copy {
            self.checker.broken("NoDoubles", "a node is refused as its own copy", machine.node.name.clone());
        }
        machine.claim.as_holder(node, "original")
    }

    pub(crate) fn try_copies(&mut self, at: usize) {
        for number in 0..self.machines[at].copies.len() {
            let machine = &mut self.machines[at];
            let (node_id, answers) = (machine.id, machine.connected() && !machine.has_changed);
            let (claim, node) = (&mut machine.copies[number], self.state.node(node_id).map(|node| &**node));
            match claim.verdict(node) {
                ClaimVerdict::Copy => {}
                ClaimVerdict::Successor if answers => {}
                _ => {
                    return self.checker.broken(
                        "NoDoubles",
                        "a copy becomes the node",
                        machine.node.name.clone(),
                    );
                }
            }
            claim.refused = if claim.refused.is_nil() { claim.run } else { claim.refused };
            if let Some(node) = node.filter(|node| node.copies.iter().all(|known| known.run != claim.run)) {
                let operation = Operation::NoteCopy { node_id, copy: claim.as_copy(node, "copy") };
                self.apply(Command::Operate { operation });
            }
        }
    }

    pub(crate) fn switch_copies_off(&mut self) {
        for at in 0..self.machines.len() {
            if !std::mem::take(&mut self.machines[at].copies).is_empty() {
                self.checker.copies_are_forgotten(self.machines[at].node.name.trim_start_matches("former-"));
                self.apply(Command::Operate {
                    operation: Operation::SettleCopies { node_id: self.machines[at].id, admit: None },
                });
            }
        }
    }
}

/// The claim of an agent that starts on a disk with the marks of `before`.
pub(crate) fn started(before: &Claim, run: Uuid) -> Claim {
    Claim { run, marks: [&before.marks[..], &[run]].concat(), ..before.clone() }
}
