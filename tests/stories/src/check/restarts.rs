//! RestartsTakeTurns: few allocations restart for a template at a time, and none after one was unhealthy.

use model::{AllocUpdate, Allocation, ClientStatus, DeploymentStatus, DesiredStatus};
use state::State;

use super::hangs::{Facts, is_overdue};
use super::{Checker, allocs_of, describe, is_canary, is_wanted, place, runs, serves, verdict};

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

    pub(super) fn turn_is_due(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
        now_ns: i64,
    ) {
        if before.is_none_or(|before| before.restart().granted == alloc.restart().granted) {
            return;
        }
        let Some(job) = state.job(&alloc.job_key()) else { return };
        let most = job
            .group(&alloc.task_group)
            .and_then(|group| group.update.as_ref())
            .map_or(0, |update| update.max_parallel);
        let live = || group_of(state, alloc).filter(|other| takes_part(state, other));
        let is_removed_now = |other: &Allocation| {
            other.desired_status == DesiredStatus::Stop
                && other.alloc_modify_index == alloc.alloc_modify_index
                && other.next_allocation.is_nil()
        };
        let mut holders = live().chain(group_of(state, alloc).filter(|other| is_removed_now(other)));
        // The end of a surge is a stop that only waits for its evaluation, and so is `alloc stop` on a node that gets no
        // other allocation of the system job, or of a canary. Such a turn no longer takes a member away.
        let has_no_place = |other: &Allocation| {
            let is_drained = state.node(other.node_id).is_some_and(|node| node.drain.is_some());
            super::on_every_node(job) && (is_drained || !super::in_contact(state, other.node_id))
        };
        let is_relieved = |other: &Allocation| {
            (other.surges() || has_no_place(other) || is_canary(other))
                && other.desired_transition.should_migrate()
        };
        let has_turn =
            |other: &&Allocation| other.restart().granted > other.restart().judged && !is_relieved(other);
        // After its `lost_after`, an allocation only waits for the plan that says so.
        let in_turn = live().filter(has_turn).filter(|other| !is_overdue(other, now_ns)).count() as i64;
        if most > 0 && in_turn > most {
            self.broken("RestartsTakeTurns", "more than max_parallel restart", describe(alloc));
        } else if !alloc.restart().suspect && holders.any(|other| self.sick.contains(&other.id)) {
            self.broken("RestartsTakeTurns", "a round goes on after an unhealthy restart", describe(alloc));
        }
    }
}

pub(super) fn needless_waits(state: &State, facts: &mut Facts) {
    let waits =
        |alloc: &Allocation| alloc.restart().wanted > alloc.restart().judged.max(alloc.restart().given_up);
    // A node reports the allocation's own end later than its task's, if it cannot unmount a volume.
    let has_a_task =
        |alloc: &Allocation| alloc.task_states.values().any(|task| task.state != model::TaskRunState::Dead);
    for alloc in state.allocs().filter(|alloc| waits(alloc) && runs(state, alloc) && has_a_task(alloc)) {
        let holds_up = |other: &Allocation| {
            let is_open = other.restart().suspect
                || other.id != alloc.id && other.restart().granted > other.restart().judged;
            is_open
                && (takes_part(state, other)
                    || other.next_allocation.is_nil()
                        && (other.restart().suspect || super::has_failed(other)))
        };
        // The budget of a whole group that no other mover has touched is free.
        let is_whole = state.job(&alloc.job_key()).is_some_and(|job| {
            let others = || {
                group_of(state, alloc)
                    .filter(|other| other.id != alloc.id && (is_wanted(other) || super::has_failed(other)))
            };
            // After a restore, the version that is kept may ask for more.
            let kept = job.kept_version().map(|_| &alloc.job);
            let counts = kept.into_iter().chain([job]).filter_map(|own| own.group(&alloc.task_group));
            let count = counts.map(|group| group.count).max().unwrap_or(0);
            let is_settled =
                |other: &Allocation| serves(state, other) && !other.is_moving() && verdict(other).is_some();
            (super::on_every_node(job) || others().count() as i64 + 1 >= count)
                && others().all(is_settled)
                && state
                    .deployments_of_job(&job.key())
                    .all(|own| !own.status.active() && own.status != DeploymentStatus::Failed)
        });
        if is_whole && !group_of(state, alloc).any(holds_up) {
            let subject = format!("{} {:?}", describe(alloc), alloc.restart());
            facts.push(("a restart waits although nothing holds it up", subject));
        }
    }
}

/// An allocation that cannot be reached leaves its part in the round to its stand-in, or to the one that it stood in for.
fn takes_part(state: &State, alloc: &Allocation) -> bool {
    let is_back =
        |other: &Allocation| place(other) == place(alloc) && runs(state, other) && !is_canary(other);
    let is_relieved = || !alloc.next_allocation.is_nil() || group_of(state, alloc).any(is_back);
    is_wanted(alloc) && (alloc.client_status != ClientStatus::Unknown || !is_relieved())
}

fn group_of<'a>(state: &'a State, alloc: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    let own = |other: &&Allocation| {
        other.task_group == alloc.task_group && other.job_create_index == alloc.job_create_index
    };
    allocs_of(state, alloc.job_key()).map(|other| &**other).filter(own)
}
