//! Groups nodes that have the same values for all `spread` and `distinct_property` attributes. Spread scores and
//! property limits are then computed once per attribute group instead of once per node.

use std::collections::BTreeMap;

use model::{Job, Node, TaskGroup};

use crate::feasible::constraint::escapes;
use crate::feasible::distinct::{Property, Scope, properties};
use crate::feasible::target::resolve;
use crate::rank::spread::{Goal, Tally, goals};

/// The attribute groups for one task group, with their allocation counts.
pub(super) struct AttributeGroups<'a> {
    goals: Vec<Goal<'a>>,
    properties: Vec<Property<'a>>,
    /// One tally per spread, followed by one per property.
    tallies: Vec<Tally>,
    /// The values of each attribute group, as indexes into the tallies.
    values: Vec<Vec<Option<usize>>>,
    by_values: BTreeMap<Vec<Option<usize>>, usize>,
}

impl<'a> AttributeGroups<'a> {
    pub(super) fn of(job: &'a Job, group: &'a TaskGroup) -> Self {
        let (goals, properties) = (goals(job, group), properties(job, group));
        let tallies = vec![Tally::default(); goals.len() + properties.len()];
        AttributeGroups { goals, properties, tallies, values: Vec::new(), by_values: BTreeMap::new() }
    }

    /// True when the task group has no spread and no distinct property.
    pub(super) fn is_empty(&self) -> bool {
        self.tallies.is_empty()
    }

    /// True if the allocations of the job's other groups count too.
    pub(super) fn span_the_job(&self) -> bool {
        self.properties.iter().any(|property| property.scope == Scope::Job)
    }

    pub(super) fn has_spreads(&self) -> bool {
        !self.goals.is_empty()
    }

    /// True when an attribute can differ between nodes of one class.
    pub(super) fn escape_class(&self) -> bool {
        self.targets().any(escapes)
    }

    fn targets(&self) -> impl Iterator<Item = &'a str> {
        let goals = self.goals.iter().map(|goal| goal.attribute);
        goals.chain(self.properties.iter().map(|property| property.target))
    }

    fn values_of(&mut self, node: &Node) -> Vec<Option<usize>> {
        let targets: Vec<&str> = self.targets().collect();
        let number = |(at, (target, tally)): (usize, (&&str, &mut Tally))| {
            let value = resolve(target, node)?;
            Some(tally.number(self.goals.get(at).map_or(&value, |goal| goal.target(&value))))
        };
        targets.iter().zip(&mut self.tallies).enumerate().map(number).collect()
    }

    /// Returns the index of the node's attribute group, adding the group if it is new.
    pub(super) fn of_node(&mut self, node: &Node) -> usize {
        if self.is_empty() {
            return 0;
        }
        let values = self.values_of(node);
        if let Some(&attribute_group) = self.by_values.get(&values) {
            return attribute_group;
        }
        let attribute_group = self.values.len();
        self.values.push(values.clone());
        self.by_values.insert(values, attribute_group);
        attribute_group
    }

    /// Counts an existing allocation of the job.
    pub(super) fn count(&mut self, node: &Node, same_group: bool) {
        let values = self.values_of(node);
        let goals = self.goals.len();
        for (at, value) in values.into_iter().enumerate() {
            let counts = match at.checked_sub(goals) {
                None => same_group,
                Some(property) => same_group || self.properties[property].scope == Scope::Job,
            };
            if let Some(value) = value.filter(|_| counts) {
                self.tallies[at].add(value);
            }
        }
    }

    /// Counts a newly placed allocation of the task group.
    pub(super) fn place(&mut self, attribute_group: usize) {
        for (tally, value) in self.tallies.iter_mut().zip(&self.values[attribute_group]) {
            if let Some(value) = value {
                tally.add(*value);
            }
        }
    }

    /// The sum of all spread scores for a node of this attribute group.
    pub(super) fn spread_score(&self, attribute_group: usize) -> f64 {
        if self.goals.is_empty() {
            return 0.0;
        }
        let parts = self.goals.iter().zip(&self.tallies).zip(&self.values[attribute_group]);
        parts.map(|((goal, tally), value)| goal.score(tally, *value)).sum()
    }

    /// How much the spreads need one more allocation on a node of this attribute group.
    pub(super) fn spread_need(&self, attribute_group: usize) -> f64 {
        if self.goals.is_empty() {
            return 0.0;
        }
        let parts = self.goals.iter().zip(&self.tallies).zip(&self.values[attribute_group]);
        parts.map(|((goal, tally), value)| goal.need(tally, *value)).sum()
    }

    /// True when a distinct property is missing or has reached its limit.
    pub(super) fn excludes(&self, attribute_group: usize) -> bool {
        self.violations(attribute_group).next().is_some()
    }

    /// The filter reason for [`Self::excludes`].
    pub(super) fn reason_against(&self, attribute_group: usize) -> Option<String> {
        let (property, tally, value) = self.violations(attribute_group).next()?;
        Some(match value {
            Some(value) => property.full(tally.value(value), tally.count(value)),
            None => property.missing(),
        })
    }

    fn violations(
        &self,
        attribute_group: usize,
    ) -> impl Iterator<Item = (&Property<'a>, &Tally, Option<usize>)> {
        let goals = self.goals.len();
        let own = self.tallies[goals..].iter().zip(&self.values[attribute_group][goals..]);
        let all = self.properties.iter().zip(own).map(|(property, (tally, value))| (property, tally, *value));
        all.filter(|(property, tally, value)| {
            value.is_none_or(|value| tally.count(value) >= property.allowed)
        })
    }
}
