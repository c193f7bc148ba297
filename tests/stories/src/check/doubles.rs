//! NoDoubles: one process for each name, apart from canaries, surges and nodes that cannot be reached.

use model::Allocation;

use super::{Checker, Excuse, PATIENCE_NS, describe, is_replaceable, on_every_node, place};
use crate::machine::Machine;
use crate::process::Process;

impl Checker {
    /// A promoted canary is a second process already, and so are its successors.
    fn follows_a_canary(&self, alloc: &Allocation) -> bool {
        let mut line =
            std::iter::successors(Some(alloc.id), |id| Some(self.allocs.get(id)?.previous_allocation));
        line.any(|id| self.canaries.contains(&id))
    }

    /// A clone becomes the node while `machine` is silent.
    pub(crate) fn clone_takes_over(&mut self, machine: &Machine, can_be_told_apart: bool) {
        let displaced = machine.copies.iter().flat_map(|copy| copy.processes.values());
        for Process { alloc, .. } in machine.processes.values().chain(displaced) {
            if !can_be_told_apart || is_replaceable(alloc) && !super::is_protected(alloc) {
                self.cloned.insert(alloc.id);
            }
        }
    }

    fn is_unended(&self, alloc: &Allocation, now_ns: i64) -> bool {
        self.unended.get(&alloc.id).is_some_and(|at_ns| now_ns - at_ns < PATIENCE_NS)
    }

    fn is_released(&self, alloc: &Allocation) -> bool {
        self.given_up.contains_key(&alloc.id) || self.finality.abandoned.contains(&alloc.id)
    }

    /// The servers cannot reach a machine that a clone has displaced, and its processes run on.
    pub(super) fn no_doubles_of_displaced(&mut self, machines: &[Machine]) {
        let displaced =
            machines.iter().flat_map(|machine| &machine.copies).flat_map(|copy| copy.processes.values());
        for Process { alloc, .. } in displaced.filter(|process| process.alive()) {
            let all = machines.iter().flat_map(|machine| machine.processes.values());
            for other in all.filter(|other| other.alive() && place(&other.alloc) == place(alloc)) {
                let older = std::cmp::min_by_key(alloc, &other.alloc, |alloc| alloc.create_index);
                let may_replace = || {
                    Excuse::UnreachableNode.covers(is_replaceable(alloc))
                        || Excuse::GivenUpByOperator.covers(self.is_released(older))
                        || Excuse::CanaryBesideIt
                            .covers(self.canaries.contains(&alloc.id) || self.follows_a_canary(&other.alloc))
                        || Excuse::SurgeBesideIt.covers(
                            [alloc.id, other.alloc.id].iter().any(|id| self.moves.surged.contains(id)),
                        )
                        || self.restores.excuses(alloc, &other.alloc)
                };
                if !(Excuse::CloneOfSilentNode.covers(self.cloned.contains(&alloc.id))
                    || other.alloc.id != alloc.id && may_replace())
                {
                    self.broken("NoDoubles", "a clone gives a name a second process", describe(alloc));
                }
            }
        }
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
        let away = |machine: &Machine| now_ns - machine.last_away_ns < PATIENCE_NS;
        for (_, Process { alloc, .. }) in
            alive.iter().filter(|(machine, _)| !machine.node.driver_healthy("raw_exec"))
        {
            let is_to_end = self.allocs.get(&alloc.id).is_none_or(|stored| !super::is_wanted(stored));
            let follows_absence =
                alive.iter().any(|(machine, other)| other.alloc.name == alloc.name && away(machine));
            if is_to_end && follows_absence || self.is_unended(alloc, now_ns) {
                self.unended.insert(alloc.id, now_ns);
            }
        }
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

                let released = self.is_released(alloc);
                let subject = || format!("{} and {}", describe(alloc), describe(&other.alloc));
                let is_away = away(machine) || away(other_machine);
                let was_held_up = self.is_unended(alloc, now_ns) || self.is_unended(&other.alloc, now_ns);
                if !Excuse::UnreachableNode.covers(is_away || was_held_up) {
                    self.broken("NoDoubles", "two processes have one name", subject());
                } else if !is_replaceable(alloc)
                    && !Excuse::GivenUpByOperator.covers(released)
                    // The displaced machine is the node again, and stops the task that its clone has reported as ended.
                    && !Excuse::CloneOfSilentNode.covers(self.cloned.contains(&alloc.id))
                    && !Excuse::CanaryBesideIt.covers(self.follows_a_canary(&other.alloc))
                {
                    self.broken("NoDoubles", "replace = false gets a second process", subject());
                }
            }
        }
    }
}
