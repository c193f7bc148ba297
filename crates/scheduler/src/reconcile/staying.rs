//! Decides which allocations of older versions may stay on their nodes under the constraints of the new one.

use std::collections::BTreeMap;

use model::{Allocation, Job, TaskGroup};
use state::State;

use super::canaries::Difference;
use super::in_place_update::{has_new_checks, has_other_nodes, needs_replacing};
use super::rollout::Outset;
use crate::feasible::NodeFilter;
use crate::feasible::distinct::Tally;

/// One for all groups of a job, because a `distinct_property` of the job counts across them.
pub(crate) struct Staying<'a> {
    state: &'a State,
    job: &'a Job,
    /// Built for a group's first allocation of another version.
    filters: BTreeMap<&'a str, NodeFilter<'a>>,
    pub(crate) properties: Tally<'a>,
    /// By group, incarnation and version, so that two versions are not compared again for each allocation.
    differences: BTreeMap<(&'a str, u64, u64), Difference>,
    new_checks: BTreeMap<(&'a str, u64, u64), bool>,
    /// Whether an incarnation's version is the same revision as the new one.
    same_revisions: BTreeMap<(u64, u64), bool>,
}

impl<'a> Staying<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        let (filters, differences, new_checks, same_revisions) = Default::default();
        Staying {
            state,
            job,
            filters,
            properties: Tally::new(state, job),
            differences,
            new_checks,
            same_revisions,
        }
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

    /// True if the allocation's update in place has to keep to `max_parallel`.
    pub(crate) fn is_paced(&mut self, outset: &Outset<'a>, alloc: &Allocation) -> bool {
        let version = (outset.group.name.as_str(), alloc.job_create_index, alloc.job_version);
        outset.max_parallel.is_some()
            && *self.new_checks.entry(version).or_insert_with(|| has_new_checks(alloc, outset.group))
    }

    pub(crate) fn filter(&mut self, group: &'a TaskGroup) -> &NodeFilter<'a> {
        self.filters.entry(&group.name).or_insert_with(|| NodeFilter::new(self.state, self.job, group))
    }

    /// True if the allocation may stay. It then counts against those that are asked about later.
    pub(crate) fn admits(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        self.filter(group).stays(alloc) && self.properties.take(group, alloc)
    }

    /// Tells, for an allocation that may not stay, whether the version or the node is the cause.
    pub(crate) fn why_not(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> Difference {
        let is_unfit = self.state.node(alloc.node_id).is_some_and(|node| !self.filter(group).node(node));
        let known = self.same_revisions.entry((alloc.job_create_index, alloc.job_version));
        let has_changed = is_unfit && *known.or_insert_with(|| alloc.job.same_revision(self.job));
        if has_changed { Difference::ChangedNode } else { Difference::ThisNode }
    }
}
