//! NothingFailsInSilence: finds the seconds in which a job lacks only allocations that still have time to start.

use std::collections::BTreeSet;

use model::{Allocation, Job, JobType, TaskGroup};
use state::State;

use super::silence::is_whole;
use super::{allocs_of, is_canary, is_wanted, leaves_failed_place, serves, verdict};
use crate::machine::Machine;

/// True if each group that falls short has an allocation that works, and lacks only what an update, a move or a rolling
/// restart is starting. The places that a higher count adds wait for the canaries and their promotion.
pub(super) fn lacks_only_what_starts(state: &State, job: &Job, machines: &[Machine], now_ns: i64) -> bool {
    let is_excused = |group: &TaskGroup| {
        let own = || {
            allocs_of(state, job.key()).map(|alloc| &**alloc).filter(|alloc| alloc.task_group == group.name)
        };
        let (canaries, starting): (Vec<_>, Vec<_>) = own()
            .filter(|alloc| is_starting(state, alloc))
            .partition(|alloc| is_canary(alloc) && job.kind == JobType::Service);
        let members = own().filter(|alloc| is_wanted(alloc) || leaves_failed_place(state, alloc));
        let names: BTreeSet<_> = members.filter(|alloc| !is_canary(alloc)).map(|alloc| &alloc.name).collect();
        let count = if canaries.is_empty() { group.count } else { group.count.min(names.len() as i64) };
        !(canaries.is_empty() && starting.is_empty())
            && own().any(|alloc| serves(state, alloc))
            && is_whole(state, job, &TaskGroup { count, ..group.clone() }, machines, &starting, now_ns)
    };
    let mut short =
        job.task_groups.iter().filter(|group| !is_whole(state, job, group, machines, &[], now_ns)).peekable();
    short.peek().is_some() && short.all(is_excused)
}

fn is_starting(state: &State, alloc: &Allocation) -> bool {
    let is_deployed = state.deployment(alloc.deployment_id).is_some_and(|own| own.status.active());
    let has_moved = state.alloc(alloc.previous_allocation).is_some_and(|before| before.is_moving());
    let has_turn = alloc.restart().granted > alloc.restart().judged;
    let awaits_promotion = is_canary(alloc) && is_deployed && verdict(alloc) == Some(true);
    is_wanted(alloc)
        && (has_turn
            || awaits_promotion && serves(state, alloc)
            || verdict(alloc).is_none() && (is_deployed || has_moved))
}
