//! Queues of children, moves under way, and rounds of restarts. See `docs/internals/pacing.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::JobKey;
use model::injected_faults::{self, Bug};
use model::service_registration::Health;
use model::{Allocation, ClientStatus, Job, JobType, NodeId, TaskGroup};
use sorting::{Inserted, SliceOrder};

use super::State;

/// The restarts of one group for its templates.
#[derive(Debug, Default)]
pub struct Round<'a> {
    /// They are restarting or being judged.
    pub in_turn: Vec<&'a Arc<Allocation>>,
    /// They were unhealthy after their turn, crashed in it, or replace such a one and are not healthy yet.
    pub stopped_by: Vec<&'a Arc<Allocation>>,
    /// They wait for a turn, in the order in which they get it.
    pub waiting: Vec<&'a Arc<Allocation>>,
    /// They had stopped the round, and the group needs no replacement for them.
    pub removed: Vec<&'a Arc<Allocation>>,
    /// Their newest change gets no turn.
    pub given_up: Vec<&'a Arc<Allocation>>,
}

impl<'a> Round<'a> {
    /// The waiting allocations that may restart as far as the round is concerned.
    pub fn due(&self) -> impl Iterator<Item = &'a Arc<Allocation>> {
        self.waiting.iter().copied().filter(|alloc| {
            alloc.client_status != ClientStatus::Unknown
                && (self.stopped_by.is_empty() || alloc.restart().suspect)
        })
    }
}

impl State {
    /// The jobs with a rolling restart that is not over, each once for every allocation that keeps it open.
    pub fn jobs_with_open_rounds(&self) -> impl Iterator<Item = &JobKey> {
        self.allocs.in_open_round.iter().map(|(key, _)| key)
    }

    /// True if the job's last evaluation has left allocations of this group without a node.
    pub fn has_unplaced(&self, job: &Job, group: &str) -> bool {
        let counts = self.job_summary(&job.key()).and_then(|summary| summary.groups.get(group));
        counts.is_some_and(|counts| counts.queued > 0)
    }

    pub fn has_open_round(&self, key: &JobKey) -> bool {
        self.allocs.has_open_round(key)
    }

    /// True if a paced stop has taken one of the job's allocations after the state with this index. A decision from that
    /// state has then counted on a budget that is gone.
    pub(crate) fn is_budget_used_after(&self, key: &JobKey, index: u64) -> bool {
        // The command that asks has raised the index already.
        self.has_rule(crate::Rule::StopsShareOneBudget)
            && index.saturating_add(1) < self.index()
            && self.allocs_of_job(key).any(|alloc| alloc.was_taken_after(index))
    }

    /// A queued child's place, from 1.
    pub fn queue_position(&self, job: &Job) -> Option<usize> {
        let entry = (job.hold.as_ref().filter(|_| job.is_queued())?.queued_index, job.key());
        let queue = self.jobs.links.queues.get(&job.parent_key()?)?;
        queue.waiting.binary_search(&entry).ok().map(|at| at + 1)
    }

    /// How many dispatched children of a job run, and how many wait.
    pub fn queue_lengths(&self, parent: &JobKey) -> (usize, usize) {
        self.jobs.links.queues.get(parent).map_or((0, 0), |queue| (queue.running, queue.waiting.len()))
    }

    /// The limit for a dispatched child: that of its parent's present version, or its own copy after a purge.
    pub fn queue_limit(&self, child: &Job) -> Option<usize> {
        let parent = self.job(&child.parent_key().filter(|_| child.dispatched)?);
        parent.filter(|parent| parent.awaits_dispatch()).map_or(child, |parent| parent).max_running()
    }

    /// The allocations that surge or have been asked to move, and have not ended, by job.
    pub fn moving_allocs(&self) -> impl Iterator<Item = &Arc<Allocation>> {
        self.allocs.moving.iter().filter_map(|(_, id)| self.alloc(*id))
    }

    /// The newest allocation that is meant to take over from a surging one. It may have failed.
    pub fn relief_of(&self, alloc: &Allocation) -> Option<&Arc<Allocation>> {
        let newer = self.allocs_of_job(&alloc.job_key()).filter(|other| {
            let is_meant = !other.is_canary() && (!other.terminal() || other.awaits_rescheduling());
            other.create_index > alloc.create_index && other.name == alloc.name && is_meant
        });
        newer.max_by_key(|other| other.create_index)
    }

    /// True after a bad verdict, and while a check fails.
    pub(super) fn is_unhealthy(&self, alloc: &Allocation) -> bool {
        alloc.verdict() == Some(false)
            || self.services_of_alloc(alloc.id).any(|service| service.health() == Health::Critical)
    }

    /// The rounds by group. A group is left out if none of its allocations has ever had a part in one.
    pub fn rounds(&self, job: &Job) -> BTreeMap<&str, Round<'_>> {
        let mut by_group: BTreeMap<&str, Vec<&Arc<Allocation>>> = BTreeMap::new();
        for alloc in self.allocs_of_job(&job.key()).filter(|alloc| alloc.job_create_index == job.create_index)
        {
            by_group.entry(&alloc.task_group).or_default().push(alloc);
        }
        let paced = by_group.into_iter().filter(|(_, all)| all.iter().any(|alloc| alloc.pacing.is_some()));
        paced.filter_map(|(name, all)| Some((name, self.round(job, job.group(name)?, &all)))).inserted()
    }

    fn round<'a>(&self, job: &Job, group: &TaskGroup, all: &[&'a Arc<Allocation>]) -> Round<'a> {
        let allocs = || all.iter().copied();
        let place = |alloc: &Allocation| {
            (alloc.index(), if job.kind == JobType::System { alloc.node_id } else { NodeId::NIL })
        };
        let live = allocs().filter(|alloc| !alloc.terminal() && !alloc.is_canary() && !alloc.surges());
        let filled: BTreeSet<_> = live.map(|alloc| place(alloc)).inserted();
        let count = group.count.unsigned_abs();
        let leaves_gap = |alloc: &Allocation| {
            let is_needed = if job.kind == JobType::System {
                alloc.awaits_rescheduling()
            } else {
                (filled.len() as u64) < count
            };
            is_needed && alloc.index() < Some(count) && !filled.contains(&place(alloc))
        };
        // The stand-in has inherited its part in the round.
        let has_stand_in = |alloc: &Allocation| {
            alloc.client_status == ClientStatus::Unknown && !alloc.next_allocation.is_nil()
        };
        let mut round = Round::default();
        for alloc in allocs().filter(|alloc| alloc.pacing.is_some() && !has_stand_in(alloc)) {
            let restart = alloc.restart();
            if alloc.terminal() {
                let list = if leaves_gap(alloc) { &mut round.stopped_by } else { &mut round.removed };
                list.extend(alloc.left_bad_turn().then_some(alloc));
                continue;
            }
            let suspect = restart.suspect && !injected_faults::is_active(Bug::RoundIgnoresVerdict);
            round.stopped_by.extend(suspect.then_some(alloc));
            if restart.has_turn() {
                round.in_turn.push(alloc);
            } else if restart.is_owed() {
                round.waiting.push(alloc);
            } else if restart.is_given_up() {
                round.given_up.push(alloc);
            }
        }
        // The service relies least on those that are not well, and the change may mend them.
        round.waiting.order_by_key(|alloc| {
            let is_well = alloc.client_status == ClientStatus::Running && !self.is_unhealthy(alloc);
            (!alloc.restart().suspect, is_well, alloc.index())
        });
        round
    }
}
