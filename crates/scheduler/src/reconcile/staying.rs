//! Decides which allocations of older versions may stay on their nodes under the constraints of the new one.

use std::collections::BTreeMap;

use model::injected_faults::{self, Bug};
use model::{Allocation, Job, TaskGroup};
use state::State;

use super::canaries::Difference;
use crate::feasible::distinct::{self, Scope};
use crate::feasible::{NodeFilter, target};

/// A group's name, or nothing for the whole job; a node attribute; and one of its values.
type Value<'a> = (&'a str, &'a str, String);

/// One for all groups of a job, because a `distinct_property` of the job counts across them.
pub(crate) struct Staying<'a> {
    state: &'a State,
    job: &'a Job,
    /// Built for a group's first allocation of another version.
    filters: BTreeMap<&'a str, NodeFilter<'a>>,
    /// How many allocations of the new version have each value. Counted when it is first needed.
    used: Option<BTreeMap<Value<'a>, u64>>,
}

impl<'a> Staying<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        Staying { state, job, filters: BTreeMap::new(), used: None }
    }

    pub(crate) fn filter(&mut self, group: &'a TaskGroup) -> &NodeFilter<'a> {
        self.filters.entry(&group.name).or_insert_with(|| NodeFilter::new(self.state, self.job, group))
    }

    /// True if the allocation may stay. It then counts against those that are asked about later.
    pub(crate) fn admits(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        self.filter(group).stays(alloc) && self.takes_properties(group, alloc)
    }

    /// Tells, for an allocation that may not stay, whether the version or the node is the cause.
    pub(crate) fn why_not(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> Difference {
        let is_unfit = self.state.node(alloc.node_id).is_some_and(|node| !self.filter(group).node(node));
        let has_changed = is_unfit && alloc.job.same_release(self.job);
        if has_changed { Difference::ChangedNode } else { Difference::ThisNode }
    }

    /// The part of [`Staying::admits`] that concerns `distinct_property`.
    pub(crate) fn takes_properties(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        let (state, job) = (self.state, self.job);
        let Some(values) = values(state, job, group, alloc) else { return false };
        if values.is_empty() || injected_faults::is_active(Bug::DistinctPropertyIgnored) {
            return true;
        }
        let used = self.used.get_or_insert_with(|| used(state, job));
        let fits = values.iter().all(|(value, allowed)| used.get(value).unwrap_or(&0) < allowed);
        if fits {
            values.into_keys().for_each(|value| *used.entry(value).or_default() += 1);
        }
        fits
    }
}

/// The values that the allocation's node has, each with its limit; `None` if the node lacks an attribute.
fn values<'a>(
    state: &State,
    job: &'a Job,
    group: &'a TaskGroup,
    alloc: &Allocation,
) -> Option<BTreeMap<Value<'a>, u64>> {
    let mut values = BTreeMap::new();
    for property in distinct::properties(job, group) {
        let value = target::resolve(property.target, state.node(alloc.node_id)?)?.into_owned();
        let scope = if property.scope == Scope::Job { "" } else { group.name.as_str() };
        let allowed = values.entry((scope, property.target, value)).or_insert(property.allowed);
        *allowed = property.allowed.min(*allowed);
    }
    Some(values)
}

fn used<'a>(state: &State, job: &'a Job) -> BTreeMap<Value<'a>, u64> {
    let mut used = BTreeMap::new();
    for alloc in state.allocs_of_job(&job.key()).filter(|alloc| alloc.is_of(job) && !alloc.terminal()) {
        let values = job.group(&alloc.task_group).and_then(|group| values(state, job, group, alloc));
        values.into_iter().flatten().for_each(|(value, _)| *used.entry(value).or_default() += 1);
    }
    used
}
