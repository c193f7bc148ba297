//! The steps in which a machine is not the node that it was, or not the only one.
//!
//! | step | what happens |
//! |---|---|
//! | `clone NODE` | A copy of its disk starts on another machine, and tries to become the node every second. With `same-uuid`, that has the same firmware UUID. With `silent-server`, the server of the node's session does not answer for a while. |
//! | `admit NODE` | An operator turns the node's machine off, and admits its first copy. |
//! | `restart NODE` | Its agent and those of its copies start again. Tasks run on. |
//! | `lose-state NODE` | Its agent ends its tasks, and joins with a new id. |
//! | `reclaim NODE` | An operator gives it the place of its former node. |

mod rivals;

use model::NodeId;
use model::node::holder::{Claim, ClaimVerdict, NodeAgent};
use state::{Command, Operation};
use uuid::Uuid;

use crate::machine::Machine;
use crate::world::World;
pub(crate) use rivals::Rival;

/// What tells one agent of a node from another.
#[derive(Clone)]
pub(crate) struct Agent {
    claim: Claim,
    /// The firmware UUID of its machine, and the one that its disk has recorded.
    firmware: Uuid,
    recorded_firmware: Uuid,
}

impl Agent {
    pub(crate) fn new(id: Uuid) -> Agent {
        let mut agent = Agent { claim: Claim::default(), firmware: id, recorded_firmware: id };
        agent.start(id);
        agent
    }

    pub(crate) fn is_on_other_machine(&self) -> bool {
        self.firmware != self.recorded_firmware
    }

    fn start(&mut self, run: Uuid) {
        self.claim.run = run;
        self.claim.marks.push(run);
    }
}

impl World {
    pub(crate) fn change_identity(&mut self, verb: &str, name: &str, option: &str) {
        let Some(at) = self.machines.iter().position(|machine| machine.node.name == name && !machine.dead)
        else {
            return;
        };
        let (seed, former_name) = (self.seed(), format!("former-{name}"));
        let machine = &mut self.machines[at];
        match verb {
            "clone" => {
                machine.copies.push(Rival::cloned_from(machine, option, seed.0, self.now_ns));
                self.try_copies(at);
            }
            "admit" => self.admit_copy(at),
            "restart" => {
                let others = machine.copies.iter_mut().map(|copy| &mut copy.agent);
                for (agent, number) in others.chain([&mut machine.agent]).zip(0..) {
                    agent.start(seed.uuid(number));
                }
                machine.has_changed = true;
            }
            "lose-state" => {
                let mut fresh = Machine::new(NodeId(seed.0), name, std::iter::empty());
                fresh.node = model::Node { id: fresh.id, ..machine.node.clone() };
                let brought =
                    fresh.node.dynamic_volumes.extract_if(.., |_, volume| !volume.job_id.is_empty());
                brought.for_each(|(name, _)| drop(fresh.node.host_volumes.remove(&name)));
                // The modelled provider knows a machine by its node's id.
                if !fresh.node.csi_nodes.is_empty() {
                    crate::storage::install_plugin(&mut fresh.node);
                }
                fresh.report_firmware();
                self.switch_copies_off(at);
                self.step(&format!("die {name}"));
                self.machines[at].node.name = former_name;
                self.machines.push(fresh);
            }
            "reclaim" => {
                let node_id = machine.id;
                if let Some(former) = self.machines.iter().rfind(|other| other.node.name == former_name) {
                    let former = former.id;
                    self.pass_own_volumes_on(former, at);
                    self.apply(Command::Operate {
                        operation: Operation::ReclaimNode { node_id, former, seed },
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
        if machine.agent.claim.verdict(node) == ClaimVerdict::Copy {
            self.checker.broken("NoDoubles", "a node is refused as its own copy", machine.node.name.clone());
        }
        machine.agent.claim.as_holder(node, "original")
    }
}
