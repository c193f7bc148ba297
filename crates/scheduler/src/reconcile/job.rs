//! Takes all groups of a job through the two steps of a reconciliation: the survey and the decision.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::alloc::Leaving;
use model::job::limits::CANARIES_MAX;
use model::{Allocation, Job, JobType, TaskGroup};
use state::Gate;

use super::presence::Presence;
use super::rollout::Outset;
use super::staying::Staying;
use super::{GroupChanges, ReconcileInput, group};
use crate::kind;

/// A group whose allocations are compared with the job's version.
enum Surveyed<'a> {
    /// A child that was queued again has ended allocations, which must not be replaced yet.
    Queued(&'a TaskGroup),
    Counted(group::Survey<'a>),
    Everywhere(kind::system::Survey<'a>),
}

impl<'a> Surveyed<'a> {
    fn new(
        outset: Outset<'a>,
        allocs: Vec<&'a Arc<Allocation>>,
        staying: &mut Staying<'a>,
        canaries_max: i64,
    ) -> Self {
        match outset.job.kind {
            _ if outset.stored_gate == Gate::Queue => Surveyed::Queued(outset.group),
            JobType::System | JobType::Sysbatch => {
                Surveyed::Everywhere(kind::system::Survey::new(outset, allocs, staying))
            }
            _ => Surveyed::Counted(group::Survey::new(outset, allocs, staying, canaries_max)),
        }
    }

    fn wanted_canaries(&self) -> i64 {
        match self {
            Surveyed::Queued(_) => 0,
            Surveyed::Counted(survey) => survey.wanted_canaries(),
            Surveyed::Everywhere(survey) => survey.wanted_canaries(),
        }
    }

    fn decide(self, keeps_surplus: bool, staying: &mut Staying<'a>) -> GroupChanges {
        match self {
            Surveyed::Queued(group) => GroupChanges::new(&group.name),
            Surveyed::Counted(survey) => survey.decide(keeps_surplus, staying),
            Surveyed::Everywhere(survey) => survey.decide(keeps_surplus, staying),
        }
    }
}

/// The allocations of a job by the name of their group.
type Existing<'a> = BTreeMap<&'a str, Vec<&'a Arc<Allocation>>>;

/// Decides for each group of a job, and takes its allocations out of `existing`. All groups are surveyed first, because the
/// canaries of one keep the surplus of all.
fn of_groups<'a>(input: &ReconcileInput<'a>, job: &'a Job, existing: &mut Existing<'a>) -> Vec<GroupChanges> {
    // While the surplus is kept, a group that the version removes is one with a count of 0.
    let removed = existing.iter().filter(|(name, _)| job.group(name).is_none());
    let removed = removed.filter_map(|(_, allocs)| allocs[0].group());
    let removed: Vec<_> = removed.map(|group| TaskGroup { count: 0, ..group.clone() }).collect();
    let mut staying = Staying::new(input.state, job);
    // A job that was stored before there was this limit may ask for more.
    let mut canaries_left = CANARIES_MAX;
    let mut surveys = Vec::new();
    for group in &job.task_groups {
        let canaries_max = group.update.as_ref().map_or(0, |update| update.canary).clamp(0, canaries_left);
        canaries_left -= canaries_max;
        let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
        surveys.push(Surveyed::new(Outset::new(input, job, group), allocs, &mut staying, canaries_max));
    }
    let keeps_surplus = job.kept_version().is_some()
        || match input.deployment {
            Some(deployment) => deployment.keeps_surplus(),
            None => surveys.iter().any(|survey| survey.wanted_canaries() > 0),
        };
    if keeps_surplus {
        for group in &removed {
            let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
            surveys.push(Surveyed::new(Outset::new(input, job, group), allocs, &mut staying, 0));
        }
    }
    // A count that was set after the failure is meant as it stands.
    let is_scaled = |at: usize| {
        job.task_groups.iter().nth(at).is_some_and(|group| job.is_scaled_after_failure(&group.name))
    };
    let keeps = |at| keeps_surplus && !(job.kept_failure.is_some() && is_scaled(at));
    surveys.into_iter().enumerate().map(|(at, survey)| survey.decide(keeps(at), &mut staying)).collect()
}

/// Compares a job with its existing allocations.
pub fn reconcile(input: &ReconcileInput<'_>) -> Vec<GroupChanges> {
    let mut existing = Existing::new();
    let allocs: Vec<_> = input.state.allocs_of_job(input.key).collect();
    for of_group in allocs.chunk_by(|one, next| one.task_group == next.task_group) {
        existing.entry(&of_group[0].task_group).or_default().extend(of_group);
    }
    let mut changes = input.job.map(|job| of_groups(input, job, &mut existing)).unwrap_or_default();
    // What is left belongs to groups that the job does not have (any more).
    let why = if input.job.is_some() { Leaving::NotNeeded } else { Leaving::JobStopped };
    for (name, allocs) in existing {
        let mut group = GroupChanges::new(name);
        for alloc in allocs {
            if group.follow_node(input, alloc) != Presence::Gone {
                group.stop_needless(input, alloc, why);
            }
        }
        group.updates.stop = group.stops.len() as u64;
        changes.push(group);
    }
    changes
}
