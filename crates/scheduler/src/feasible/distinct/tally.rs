//! Counts the allocations of a job's version against its `distinct_property` constraints.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use model::injected_faults::{self, Bug};
use model::{AllocId, Allocation, Job, JobType, TaskGroup};
use sorting::SliceOrder;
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
    /// See [`Tally::is_excess`]. Found when it is first needed.
    excess: Option<BTreeSet<AllocId>>,
}

impl<'a> Tally<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        Tally { state, job, by_group: BTreeMap::new(), used: None, excess: None }
    }

    /// True if the limits have room for an allocation of an older version. It then counts too.
    pub(crate) fn take(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        let Some(values) = self.values(group, alloc) else { return false };
        if values.is_empty() || injected_faults::is_active(Bug::DistinctPropertyIgnored) {
            return true;
        }
        let counted = self.used.take().unwrap_or_else(|| self.count());
        take_from(self.used.insert(counted), values)
    }

    /// False if no constraint limits the group, so that none of its allocations is in excess.
    pub(crate) fn limits(&mut self, group: &'a TaskGroup) -> bool {
        !self.by_group.entry(&group.name).or_insert_with(|| properties(self.job, group)).is_empty()
    }

    /// True if an allocation of the present version exceeds a limit, because newer ones were placed while the servers could
    /// not count it: its node was purged, or it has returned with a restore.
    pub(crate) fn is_excess(&mut self, group: &'a TaskGroup, alloc: &Allocation) -> bool {
        if self.job.kind != JobType::Service
            || self.values(group, alloc).is_none_or(|values| values.is_empty())
        {
            return false;
        }
        let Some(since) = self.uncounted_since(alloc) else { return false };
        let excess = self.excess.take().unwrap_or_else(|| self.find_excess());
        self.excess.insert(excess).contains(&alloc.id)
            && self.state.allocs_of_job(&self.job.key()).any(|other| other.create_index > since)
    }

    /// The index after which placements may have overlooked the allocation.
    fn uncounted_since(&self, alloc: &Allocation) -> Option<u64> {
        if self.state.node(alloc.node_id)?.create_index > alloc.create_index {
            return Some(alloc.create_index);
        }
        let takeover = self.state.takeover().filter(|_| alloc.create_index < self.state.restored_index())?;
        Some(takeover.saved_index)
    }

    /// The newer allocations stay, because the servers had given the older ones up.
    fn find_excess(&mut self) -> BTreeSet<AllocId> {
        let (state, job) = (self.state, self.job);
        let stays = |alloc: &Allocation| alloc.is_of(job) && !alloc.terminal() && !alloc.is_moving();
        let mut allocs: Vec<_> = state.allocs_of_job(&job.key()).filter(|alloc| stays(alloc)).collect();
        allocs.order_by_key(|alloc| Reverse(alloc.create_index));
        let mut used = BTreeMap::new();
        let mut names = BTreeSet::new();
        let mut excess = BTreeSet::new();
        // Of two with one name, one is stopped anyway.
        for alloc in allocs.into_iter().filter(|alloc| names.insert(&alloc.name)) {
            let values = job.group(&alloc.task_group).and_then(|group| self.values(group, alloc));
            if values.is_some_and(|values| !take_from(&mut used, values)) {
                excess.insert(alloc.id);
            }
        }
        excess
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

/// Counts one more use of each value, unless one of them is at its limit.
fn take_from<'a>(used: &mut BTreeMap<Value<'a>, u64>, values: BTreeMap<Value<'a>, u64>) -> bool {
    let fits = values.iter().all(|(value, allowed)| used.get(value).unwrap_or(&0) < allowed);
    if fits {
        values.into_keys().for_each(|value| *used.entry(value).or_default() += 1);
    }
    fits
}
