//! A slot is one name of a group. This module sorts a slot's allocations and finds the one that stands for it.

use std::collections::BTreeSet;

use model::alloc::Leaving;
use model::plan::PlannedStop;
use model::{AllocId, Allocation, DesiredStatus, Job, JobType, TaskGroup};
use sorting::SliceOrder;

use super::canaries::Outlook;
use super::presence::Presence;
use super::{GroupChanges, ReconcileInput, reconnect};
use crate::stops::Reliance;

#[derive(Debug, Clone, Copy)]
pub(super) enum Occupant<'a> {
    /// It runs, or is about to, on a node that is in contact.
    Present(&'a Allocation),
    /// It is unknown and may get a stand-in. Holds since when, ns since 1970.
    Away(&'a Allocation, i64),
    /// It is unknown and may get none.
    Awaited(&'a Allocation),
    /// It has failed, and its reschedule policy decides.
    Failed(&'a Allocation),
    /// It was taken away and has no successor yet.
    Vacated(&'a Allocation),
    /// It was the last attempt of the slot's batch work.
    Finished(&'a Allocation),
    /// The slot has never had an allocation, or none that matters any more.
    Empty,
}

impl<'a> Occupant<'a> {
    pub(super) fn outlook(self) -> Option<(&'a Allocation, Outlook)> {
        Some(match self {
            Occupant::Present(own) | Occupant::Awaited(own) if own.desired_transition.should_migrate() => {
                (own, Outlook::Ends)
            }
            Occupant::Present(own) | Occupant::Away(own, _) | Occupant::Awaited(own) => (own, Outlook::Stays),
            Occupant::Failed(own) => (own, Outlook::Ends),
            Occupant::Vacated(own) => (own, Outlook::Gone),
            Occupant::Empty | Occupant::Finished(_) => return None,
        })
    }
}

/// The allocations of a slot that another has made needless.
#[derive(Default)]
pub(super) struct Needless {
    stops: Vec<PlannedStop>,
    /// How many of them a plan's annotations count as stopped, and as reconnected.
    stopped: u64,
    reconnected: u64,
}

impl Needless {
    pub(super) fn stop(mut self, changes: &mut GroupChanges) {
        changes.stops.append(&mut self.stops);
        changes.updates.stop += self.stopped;
        changes.updates.reconnect += self.reconnected;
    }

    fn add_live(&mut self, input: &ReconcileInput<'_>, alloc: &Allocation, why: Leaving) {
        self.stops.push(input.stop_of(alloc, why));
        self.stopped += 1;
        self.reconnected += u64::from(why == Leaving::Reconnected);
    }
}

#[derive(Default)]
pub(super) struct Slot<'a> {
    pub(super) index: u64,
    /// The allocations that should run, with their presence.
    live: Vec<(&'a Allocation, Presence)>,
    failed: Vec<&'a Allocation>,
    vacated: Option<&'a Allocation>,
    finished: Option<&'a Allocation>,
}

impl<'a> Slot<'a> {
    pub(super) fn new(index: u64) -> Self {
        Slot { index, ..Slot::default() }
    }

    /// True if nothing of a slot beyond the count runs, or has ended since the present version took it in.
    pub(super) fn is_past(&self, job: &Job) -> bool {
        let mut ended = self.failed.iter().chain(&self.vacated);
        self.live.is_empty() && !ended.any(|alloc| alloc.is_of(job) && alloc.next_allocation.is_nil())
    }

    pub(super) fn is_kept_beyond_count(&self) -> bool {
        let mut allocs = self.live.iter().map(|(alloc, _)| alloc).chain(&self.failed).chain(&self.vacated);
        allocs.any(|alloc| alloc.is_kept_beyond_count())
    }

    pub(super) fn newest_live(&self) -> Option<&'a Allocation> {
        self.live.iter().map(|(alloc, _)| *alloc).max_by_key(|alloc| alloc.create_index)
    }

    /// Adds an allocation. `wanted_since` is the index from which all versions of the job have asked for this slot.
    pub(super) fn add(&mut self, job: &Job, alloc: &'a Allocation, presence: Presence, wanted_since: u64) {
        if presence != Presence::Gone {
            return self.live.push((alloc, presence));
        }
        let batch = job.kind == JobType::Batch;
        // A stopped allocation gave up its slot when it was told to, however long its tasks took to end.
        let is_stopped = alloc.desired_status != DesiredStatus::Run;
        let left_at = if is_stopped { alloc.alloc_modify_index } else { alloc.modify_index };
        let outdated = alloc.terminal() && left_at < wanted_since;
        if outdated
            || batch
                && !alloc.is_of(job)
                && (!alloc.occupies() || alloc.terminal() && alloc.is_cut_off_by_drain())
        {
            return;
        }
        if batch
            && (alloc.is_last_attempt() || !alloc.terminal() && alloc.is_of(job) && alloc.has_done_its_work())
        {
            self.finished = self.finished.filter(|other| other.has_succeeded()).or(Some(alloc));
        } else if alloc.awaits_rescheduling() {
            self.failed.push(alloc);
        } else if !alloc.leaving().is_some_and(Leaving::leaves_no_gap) {
            // One that is lost in this evaluation comes before all that had ended.
            let recency =
                |alloc: &Allocation| (!alloc.terminal(), alloc.alloc_modify_index, alloc.create_index);
            self.vacated = self.vacated.into_iter().chain([alloc]).max_by_key(|alloc| recency(alloc));
        }
    }

    /// Orders slots by how much the group would lose with them: serving, starting, away, idle, failed, vacant.
    pub(super) fn worth(&self, job: &Job, reliance: impl Fn(&Allocation) -> Reliance) -> (u8, u64) {
        let of_live = self.live.iter().map(|(alloc, presence)| match (presence, reliance(alloc)) {
            (Presence::Here, Reliance::Idle) => 3,
            (Presence::Here, other) => 4 + other as u8,
            _ => 4,
        });
        match (of_live.max(), self.vacated) {
            // What the present version has taken in stays, or each evaluation could choose anew.
            _ if self.unstopped().any(|alloc| alloc.is_of(job)) => (4 + Reliance::Proven as u8, 0),
            (Some(best), _) => (best, 0),
            _ if !self.failed.is_empty() => (2, 0),
            (_, last) => last.map_or((0, 0), |alloc| (1, alloc.alloc_modify_index)),
        }
    }

    /// The allocations that have not been told to stop.
    pub(super) fn unstopped(&self) -> impl Iterator<Item = &'a Allocation> {
        self.live.iter().map(|(alloc, _)| alloc).chain(&self.failed).copied()
    }

    /// A surging allocation stands for the slot only until it has a replacement. It then runs on beside the slot, until
    /// it is told to migrate. Returns those that run on.
    fn set_surging_aside(&mut self, needless: &mut Needless) -> Vec<&'a Allocation> {
        let newest = self.unstopped().map(|alloc| alloc.create_index).max().unwrap_or(0);
        let relieved = self.live.extract_if(.., |(alloc, presence)| {
            alloc.surges() && *presence == Presence::Here && alloc.create_index < newest
        });
        let (leaving, staying): (Vec<_>, _) =
            relieved.map(|(alloc, _)| alloc).partition(|alloc| alloc.desired_transition.should_migrate());
        for alloc in leaving {
            needless.stops.push(PlannedStop::new(alloc, alloc.leaving().unwrap_or(Leaving::Drain), None));
        }
        staying
    }

    /// Finds the allocation that stands for the slot. `surplus` has the group's allocations that get no place in its count.
    pub(super) fn settle(
        mut self,
        input: &ReconcileInput<'_>,
        job: &Job,
        group: &TaskGroup,
        surplus: &BTreeSet<AllocId>,
    ) -> (Occupant<'a>, Needless) {
        let mut needless = Needless::default();
        if let Some(last) = self.finished {
            self.live.iter().for_each(|(alloc, _)| needless.add_live(input, alloc, Leaving::NotNeeded));
            return (Occupant::Finished(last), needless);
        }
        // Nearly all slots of a large job are like this, and leave nothing to choose.
        if let [(alloc, Presence::Here)] = self.live[..]
            && self.failed.is_empty()
        {
            return (Occupant::Present(alloc), needless);
        }
        self.live.order_by_key(|(alloc, _)| alloc.create_index);
        let surging = self.set_surging_aside(&mut needless);
        let here =
            self.live.iter().filter(|(_, presence)| *presence == Presence::Here).map(|(alloc, _)| *alloc);
        let mut choose = |earlier: &'a Allocation, later: &'a Allocation| {
            let keeps_earlier = reconnect::keeps_earlier(input, job, group, earlier, later, surplus);
            let (kept, other) = if keeps_earlier { (earlier, later) } else { (later, earlier) };
            let reconnected = reconnect::has_been_away(earlier) || reconnect::has_been_away(later);
            needless.add_live(
                input,
                other,
                if reconnected { Leaving::Reconnected } else { Leaving::NotNeeded },
            );
            kept
        };
        // An older allocation that has come back may displace the replacement. It then meets the surging one too.
        let kept = here.reduce(&mut choose).map(|kept| {
            let newer = surging.into_iter().filter(|other| other.create_index > kept.create_index);
            newer.fold(kept, &mut choose)
        });
        let awaited = self.live.iter().rfind(|(_, presence)| *presence == Presence::Awaited);
        let newest_failed = self.failed.iter().copied().max_by_key(|alloc| alloc.create_index);
        let occupant = match (kept, awaited, newest_failed, self.live.last()) {
            // After a restore, an older allocation may turn up. It runs on, but nothing replaces it while the newer may run.
            (Some(kept), Some((newer, _)), ..)
                if newer.create_index > kept.create_index && !kept.is_moving() =>
            {
                Occupant::Awaited(newer)
            }
            (Some(alloc), ..) => Occupant::Present(alloc),
            (_, Some((alloc, _)), ..) => Occupant::Awaited(alloc),
            (.., Some(alloc), _) => Occupant::Failed(alloc),
            (.., Some((alloc, Presence::Away(since_ns)))) => Occupant::Away(alloc, *since_ns),
            _ => self.vacated.map_or(Occupant::Empty, Occupant::Vacated),
        };
        // A failed allocation that stayed `run` would be taken for the slot's last one later.
        let superseded = |alloc: &&&Allocation| {
            kept.is_some() || newest_failed.is_some_and(|newest| newest.id != alloc.id)
        };
        for alloc in self.failed.iter().filter(superseded) {
            needless.stops.push(PlannedStop::new(alloc, Leaving::NotNeeded, None));
        }
        (occupant, needless)
    }
}
