//! Counts the allocations of a job's version against its `distinct_property` constraints.

use std::collections::BTreeMap;

use model::injected_faults::{self, Bug};
use model::{Allocation, Job, TaskGroup};
use state::State;

use super::{Property, Scope, properties};
use crate::feasible::target;

/// A group's name, or nothing for the whole job; a node attribute; and one of its values.
type Value<'a> = (&'a str, &'a str, String);

pub(crate) struct Tally<'a> {
    state: &'a State,
    job: &'a Job,
    by_group: BTreeMap<&'a str, Vec<Property<'a>>>,
    /// How many allocations have each value. Counted when it is first needed.
    used: Option<BTreeMap<Value<'a>, u64>>,
}

impl<'a> Tally<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        Tally { state, job, by_group: BTreeMap::new(), used: None }
    }

    /// True if the limits have room for an allocation of an older version. It then counts too.
    pub(crate) fn take(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        let Some(values) = self.values(group, alloc) else { return false };
        if values.is_empty() || injected_faults::is_active(Bug::DistinctPropertyIgnored) {
            return true;
        }
        let counted = self.used.take().unwrap_or_else(|| self.count());
        let used = self.used.insert(counted);
        let fits = values.iter().all(|(value, allowed)| used.get(value).unwrap_or(&0) < allowed);
        if fits {
            values.into_keys().for_each(|value| *used.entry(value).or_default() += 1);
        }
        fits
    }

    /// The values that the allocation's node has, each with its limit; `None` if the node lacks an attribute.
    fn values(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> Option<BTreeMap<Value<'a>, u64>> {
        let mut values = BTreeMap::new();
        for property in self.by_group.entry(&group.name).or_insert_with(|| properties(self.job, group)) {
            let value = target::resolve(property.target, self.state.node(alloc.node_id)?)?.into_owned();
            let scope = if property.scope == Scope::Job { "" } else { group.name.as_str() };
            let allowed = values.entry((scope, property.target, value)).or_insert(property.allowed);
            *allowed = property.allowed.min(*allowed);
        }
        Some(values)
    }

    fn count(&mut self) -> BTreeMap<Value<'a>, u64> {
        let (state, job, mut used) = (self.state, self.job, BTreeMap::new());
        for alloc in state.allocs_of_job(&job.key()).filter(|alloc| alloc.is_of(job) && !alloc.terminal()) {
            let values = job.group(&alloc.task_group).and_then(|group| self.values(group, alloc));
            values.into_iter().flatten().for_each(|(value, _)| *used.entry(value).or_default() += 1);
        }
        used
    }
}
