//! RestartsTakeTurns: few allocations restart for a template at a time, and none after one was unhealthy.

use model::{AllocUpdate, Allocation, ClientStatus, DesiredStatus};
use state::State;

use super::hangs::Facts;
use super::{Checker, allocs_of, describe, is_wanted, runs, verdict};

impl Checker {
    pub(crate) fn before_reports(&mut self, updates: &[AllocUpdate]) {
        for update in updates {
            let Some((report, known)) = update.restart.zip(self.allocs.get(&update.id)) else { continue };
            let is_new = report.judged > known.restart().judged;
            if is_new && !report.healthy {
                self.sick.insert(update.id);
            } else if is_new
                || update.healthy == Some(true) && verdict(known).is_none() && !known.deployment_id.is_nil()
            {
                self.sick.remove(&update.id);
            }
        }
    }

    pub(super) fn turn_is_due(&mut self, state: &State, before: Option<&Allocation>, alloc: &Allocation) {
        if before.is_none_or(|before| before.restart().granted == alloc.restart().granted) {
            return;
        }
        let Some(job) = state.job(&alloc.job_key()) else { return };
        let most = job
            .group(&alloc.task_group)
            .and_then(|group| group.update.as_ref())
            .map_or(0, |own| own.max_parallel);
        let live = || group_of(state, alloc).filter(|own| takes_part(own));
        let is_removed_now = |own: &Allocation| {
            own.desired_status == DesiredStatus::Stop
                && own.alloc_modify_index == alloc.alloc_modify_index
                && own.next_allocation.is_nil()
        };
        let mut holders = live().chain(group_of(state, alloc).filter(|own| is_removed_now(own)));
        let in_turn = live().filter(|own| own.restart().granted > own.restart().judged).count() as i64;
        if most > 0 && in_turn > most {
            self.broken("RestartsTakeTurns", "more than max_parallel restart", describe(alloc));
        } else if !alloc.restart().suspect && holders.any(|own| self.sick.contains(&own.id)) {
            self.broken("RestartsTakeTurns", "a round goes on after an unhealthy restart", describe(alloc));
        }
    }
}

pub(super) fn needless_waits(state: &State, facts: &mut Facts) {
    let waits = |own: &Allocation| own.restart().wanted > own.restart().judged.max(own.restart().given_up);
    for alloc in state.allocs().filter(|own| waits(own) && runs(state, own)) {
        let holds_up = |own: &Allocation| {
            let is_open =
                own.restart().suspect || own.id != alloc.id && own.restart().granted > own.restart().judged;
            is_open
                && (takes_part(own)
                    || own.next_allocation.is_nil() && (own.restart().suspect || own.awaits_rescheduling()))
        };
        if !group_of(state, alloc).any(holds_up) {
            let subject = format!("{} {:?}", describe(alloc), alloc.restart());
            facts.push(("a restart waits although nothing holds it up", subject));
        }
    }
}

/// An allocation that cannot be reached leaves its part in the round to its stand-in.
fn takes_part(alloc: &Allocation) -> bool {
    is_wanted(alloc) && (alloc.client_status != ClientStatus::Unknown || alloc.next_allocation.is_nil())
}

fn group_of<'a>(state: &'a State, alloc: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    let own = |own: &&Allocation| {
        own.task_group == alloc.task_group && own.job_create_index == alloc.job_create_index
    };
    allocs_of(state, alloc.job_key()).map(|own| &**own).filter(own)
}
