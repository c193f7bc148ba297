//! The way from the decision to end a process to its kill signal: services leave the catalogue, the group's
//! `shutdown_delay` passes, and then the task's own.
//!
//! The delays count from stored times, so each passes once, however many tasks end and however often the agent starts.

use std::collections::BTreeMap;
use std::time::Duration;

use model::Allocation;

use super::record::AllocRecord;
use super::task_set::TaskSet;
use crate::clock::now_ns;
use crate::node::store::rows::WithdrawalRow;

/// The least delay of a group with a sidecar, in which its tasks take the calls that the proxy has already accepted.
const MESH_DELAY_NS: i64 = 1_000_000_000;
/// When an order is sent again that did not fit into its task's queue.
const RETRY_NS: i64 = 100_000_000;
/// A task may need to find its own service in order to become healthy, so that returns after this time in any case.
const RETURN_MAX_NS: i64 = 30_000_000_000;

#[derive(Default)]
pub(super) struct Withdrawal {
    /// The last generation of each task that this agent has told to end.
    ended: BTreeMap<String, u64>,
    /// When returning services are offered at the latest, ns since 1970.
    returns_by_ns: Option<i64>,
}

fn group_delay_ns(alloc: &Allocation) -> i64 {
    let Some(group) = alloc.group() else { return 0 };
    let least =
        if group.services.iter().any(|service| service.sidecar().is_some()) { MESH_DELAY_NS } else { 0 };
    group.shutdown_delay_ns.unwrap_or(0).max(least)
}

fn own_delay_ns(alloc: &Allocation, name: &str) -> i64 {
    let mut tasks = alloc.group().into_iter().flat_map(|group| &group.tasks);
    tasks.find(|task| task.name == name).map_or(0, |task| task.shutdown_delay_ns.max(0))
}

/// Where a group's own services are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GroupServices {
    Offered,
    Withdrawn,
    /// They stay out after a restart until the tasks run and the checks pass.
    Returning,
}

/// Call this before the group's services are reported again, so that no later delay counts from the old time.
pub(super) async fn end(record: &mut AllocRecord) {
    record.set_withdrawn(WithdrawalRow { group_ns: None, ..record.row().withdrawn.clone() }).await;
}

impl Withdrawal {
    /// `ends` says that the whole group is on its way to its end.
    pub(super) fn of_group(&mut self, record: &AllocRecord, tasks: &TaskSet, ends: bool) -> GroupServices {
        // Without a delay, taking them out for a restart would spare no request, and only wake templates.
        let restarts = tasks.departures().any(|(_, departure)| departure.withdraws_group);
        let returns_by_ns =
            self.returns_by_ns.take().unwrap_or_else(|| now_ns().saturating_add(RETURN_MAX_NS));
        if ends || restarts && group_delay_ns(&record.alloc()) > 0 {
            return GroupServices::Withdrawn;
        }
        if record.row().withdrawn.group_ns.is_none() || returns_by_ns <= now_ns() {
            return GroupServices::Offered;
        }
        self.returns_by_ns = Some(returns_by_ns);
        GroupServices::Returning
    }

    /// Call this after the services are reported as withdrawn. Returns the time until it has more to do.
    pub(super) async fn advance(
        &mut self,
        record: &mut AllocRecord,
        tasks: &TaskSet,
        of_group: bool,
        skips_delays: bool,
    ) -> Option<Duration> {
        let (alloc, now, known) = (record.alloc(), now_ns(), &record.row().withdrawn);
        let mut row = WithdrawalRow::default();
        if of_group && group_delay_ns(&alloc) > 0 && !tasks.all_dead() {
            // The clock may have been set back.
            row.group_ns = Some(known.group_ns.unwrap_or(now).min(now));
        }
        let group_left_ns = row.group_ns.map_or(0, |since| since.saturating_add(group_delay_ns(&alloc)));
        let mut due = Vec::new();
        for (task, departure) in tasks.departures() {
            let (generation, delay_ns) = (departure.generation, own_delay_ns(&alloc, task));
            let since = known
                .tasks
                .get(task)
                .filter(|noted| noted.0 == generation)
                .map_or(now, |noted| noted.1.min(now));
            row.tasks.extend((delay_ns > 0).then(|| (task.clone(), (generation, since))));
            if self.ended.get(task) != Some(&generation) && !tasks.is_still_needed(task) {
                due.push((task, generation, since.max(group_left_ns).saturating_add(delay_ns)));
            }
        }
        record.set_withdrawn(row).await;
        let skips_delays = skips_delays || alloc.desired_transition.skips_shutdown_delay();
        let returns_ns = self.returns_by_ns.map(|by_ns| (by_ns - now).max(0));
        let waits = due.into_iter().filter_map(|(task, generation, due_ns)| {
            if due_ns > now && !skips_delays {
                return Some(due_ns - now);
            }
            if !tasks.end_process(task, generation) {
                return Some(RETRY_NS);
            }
            self.ended.insert(task.clone(), generation);
            None
        });
        waits.chain(returns_ns).min().map(|wait_ns| Duration::from_nanos(wait_ns.unsigned_abs()))
    }
}
