//! Backups and restores in stories.
//!
//! | step | what happens |
//! |---|---|
//! | `save` | A backup is saved. |
//! | `restore` | The last backup is restored. With `restore new`, the servers are lost before. |

use model::takeover::{Found, Inventory};
use state::command::restore::chain;
use state::{Command, Envelope, Operation, RestoreStep, RestoredRow};

use crate::world::World;

/// So small that most inventories have several parts.
const PART_BYTES: usize = 2_000;
/// A session breaks only during the first parts, or a long inventory would never arrive.
const FRAGILE_PARTS: usize = 20;

impl World {
    pub(crate) fn restore(&mut self, to_new_servers: bool) {
        let Some(backup) = self.backup.clone() else { return };
        let rows: Vec<_> = backup.rows().map(|(key, value)| RestoredRow::new(&key, value)).collect();
        let (id, digest) = (self.seed(), chain(&[], &rows));
        let mut commands = Vec::new();
        if to_new_servers {
            // The tenure goes on only because the modelled calls of plugins tell leaders apart by it.
            let (tenure, level) = (self.state.tenure(), self.state.feature_level());
            commands.extend([Command::BeginTenure { tenure }, Command::RaiseFeatureLevel { tenure, level }]);
            self.lose_servers();
        }
        let steps = [
            RestoreStep::Begin { id },
            RestoreStep::Part { id, number: 0, rows },
            RestoreStep::Commit { id, parts: 1, digest, kept: Default::default() },
        ];
        for command in commands.into_iter().chain(steps.map(|step| Command::Restore { step })) {
            self.store(Envelope { trace: String::new(), now_ns: self.now_ns, command });
        }
        self.late.clear();
        self.storage.enter_epoch();
        self.machines.iter_mut().for_each(|machine| machine.enter_epoch());
        self.checker.after_restore(&self.state, &backup, &self.machines);
        self.elect();
    }

    /// Sends the machine's inventory if the servers want one. Returns whether its session goes on to the usual messages.
    pub(crate) fn send_inventory(&mut self, at: usize) -> bool {
        let machine = &self.machines[at];
        if !self.state.node(machine.id).is_some_and(|node| node.owes_inventory) {
            return true;
        }
        let found = machine.processes.values().chain(machine.ended.values()).map(|process| Found {
            alloc: process.as_last_told(),
            report: Some(process.status(self.now_ns, &machine.node.name)),
        });
        let (node_id, restored_index) = (machine.id, self.state.restored_index());
        let parts = Inventory::parts(found.collect(), self.storage.mounted_on(node_id), PART_BYTES);
        for (number, part) in parts.into_iter().enumerate() {
            // The session breaks, and the next one begins again.
            if number < FRAGILE_PARTS && self.is_late() && self.is_late() {
                return false;
            }
            let part = Box::new(part);
            self.apply(Command::Operate {
                operation: Operation::TakeInventory { node_id, restored_index, part },
            });
        }
        self.checker.after_inventory(&self.state, &self.machines[at]);
        true
    }
}
