//! Decides which allocations of older versions may stay on their nodes under the constraints of the new one.

use std::collections::BTreeMap;

use model::injected_faults::{self, Bug};
use model::{Allocation, Job, TaskGroup};
use state::State;

use super::canaries::Difference;
use super::in_place_update::{has_other_nodes, needs_replacing};
use crate::feasible::distinct::{self, Property, Scope};
use crate::feasible::{NodeFilter, target};

/// A group's name, or nothing for the whole job; a node attribute; and one of its values.
type Value<'a> = (&'a str, &'a str, String);

/// One for all groups of a job, because a `distinct_property` of the job counts across them.
pub(crate) struct Staying<'a> {
    state: &'a State,
    job: &'a Job,
    /// Built for a group's first allocation of another version.
    filters: BTreeMap<&'a str, NodeFilter<'a>>,
    properties: BTreeMap<&'a str, Vec<Property<'a>>>,
    /// By group, incarnation and version, so that two versions are not compared again for each allocation.
    differences: BTreeMap<(&'a str, u64, u64), Difference>,
    /// Whether an incarnation's version is the same release as the new one.
    same_releases: BTreeMap<(u64, u64), bool>,
    /// How many allocations of the new version have each value. Counted when it is first needed.
    used: Option<BTreeMap<Value<'a>, u64>>,
}

impl<'a> Staying<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        let (filters, properties, differences, same_releases) = Default::default();
        Staying { state, job, filters, properties, differences, same_releases, used: None }
    }

    /// How the allocation's version differs from the new one, on whatever node.
    pub(crate) fn difference(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> Difference {
        let known = self.differences.entry((group.name.as_str(), alloc.job_create_index, alloc.job_version));
        *known.or_insert_with(|| match () {
            () if needs_replacing(alloc, self.job, group) => Difference::Tasks,
            () if has_other_nodes(alloc, self.job, group) => Difference::OtherNodes,
            () => Difference::Harmless,
        })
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
        let known = self.same_releases.entry((alloc.job_create_index, alloc.job_version));
        let has_changed = is_unfit && *known.or_insert_with(|| alloc.job.same_release(self.job));
        if has_changed { Difference::ChangedNode } else { Difference::ThisNode }
    }

    /// The part of [`Staying::admits`] that concerns `distinct_property`.
    pub(crate) fn takes_properties(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        let (state, job) = (self.state, self.job);
        let properties =
            self.properties.entry(&group.name).or_insert_with(|| distinct::properties(job, group));
        let Some(values) = values(state, properties, group, alloc) else { return false };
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
    properties: &[Property<'a>],
    group: &'a TaskGroup,
    alloc: &Allocation,
) -> Option<BTreeMap<Value<'a>, u64>> {
    let mut values = BTreeMap::new();
    for property in properties {
        let value = target::resolve(property.target, state.node(alloc.node_id)?)?.into_owned();
        let scope = if property.scope == Scope::Job { "" } else { group.name.as_str() };
        let allowed = values.entry((scope, property.target, value)).or_insert(property.allowed);
        *allowed = property.allowed.min(*allowed);
    }
    Some(values)
}

fn used<'a>(state: &State, job: &'a Job) -> BTreeMap<Value<'a>, u64> {
    let (mut used, mut properties) = (BTreeMap::new(), BTreeMap::<&str, Vec<Property<'a>>>::new());
    for alloc in state.allocs_of_job(&job.key()).filter(|alloc| alloc.is_of(job) && !alloc.terminal()) {
        let values = job.group(&alloc.task_group).and_then(|group| {
            values(
                state,
                properties.entry(&group.name).or_insert_with(|| distinct::properties(job, group)),
                group,
                alloc,
            )
        });
        values.into_iter().flatten().for_each(|(value, _)| *used.entry(value).or_default() += 1);
    }
    used
}
