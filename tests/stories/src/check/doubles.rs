//! NoDoubles: one process for each name, apart from canaries, surges and nodes that cannot be reached.

use model::Allocation;

use super::{Checker, Excuse, PATIENCE_NS, describe, is_replaceable, on_every_node};
use crate::machine::Machine;
use crate::process::Process;

impl Checker {
    /// A promoted canary is a second process already, and so are its successors.
    fn follows_a_canary(&self, alloc: &Allocation) -> bool {
        let mut line =
            std::iter::successors(Some(alloc.id), |id| Some(self.allocs.get(id)?.previous_allocation));
        line.any(|id| self.canaries.contains(&id))
    }

    pub(super) fn no_doubles(&mut self, machines: &[Machine], now_ns: i64) {
        let mut alive: Vec<(&Machine, &Process)> = Vec::new();
        for machine in machines {
            alive.extend(
                machine
                    .processes
                    .values()
                    .filter(|process| process.alive())
                    .map(|process| (machine, process)),
            );
        }
        alive.sort_by_key(|(_, process)| process.alloc.create_index);
        for (at, (machine, process)) in alive.iter().enumerate() {
            let alloc = &process.alloc;
            for (other_machine, other) in
                alive[at + 1..].iter().filter(|(_, other)| other.alloc.name == alloc.name)
            {
                let apart = on_every_node(&alloc.job) && machine.id != other_machine.id;
                let has_canary = self.canaries.contains(&alloc.id) || self.canaries.contains(&other.alloc.id);
                if apart
                    || Excuse::SurgeBesideIt.covers(self.moves.surged.contains(&alloc.id))
                    || Excuse::CanaryBesideIt.covers(has_canary)
                    || self.restores.excuses(alloc, &other.alloc)
                {
                    continue;
                }
                let away = |machine: &Machine| now_ns - machine.last_away_ns < PATIENCE_NS;
                let released =
                    self.given_up.contains_key(&alloc.id) || self.finality.abandoned.contains(&alloc.id);
                let subject = || format!("{} and {}", describe(alloc), describe(&other.alloc));
                let (pair, is_away) = (
                    [(machine, alloc.id), (other_machine, other.alloc.id)],
                    away(machine) || away(other_machine),
                );
                let was_held_up = pair
                    .iter()
                    .any(|(_, id)| self.unended.get(id).is_some_and(|at_ns| now_ns - at_ns < PATIENCE_NS));
                for (own, id) in pair {
                    let is_to_end = self.allocs.get(&id).is_none_or(|stored| !super::is_wanted(stored));
                    if is_to_end && !own.node.driver_healthy("raw_exec") && (is_away || was_held_up) {
                        self.unended.insert(id, now_ns);
                    }
                }
                if !Excuse::UnreachableNode.covers(is_away || was_held_up) {
                    self.broken("NoDoubles", "two processes have one name", subject());
                } else if !is_replaceable(alloc)
                    && !Excuse::GivenUpByOperator.covers(released)
                    && !Excuse::CanaryBesideIt.covers(self.follows_a_canary(&other.alloc))
                {
                    self.broken("NoDoubles", "replace = false gets a second process", subject());
                }
            }
        }
    }
}
