//! Applies a group's rules one after the other, and counts and names the nodes that each excludes.
//!
//! Like the scheduler, it checks one node of each class unless a rule can differ within a class.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use model::{Job, Node, NodeId, TaskGroup};
use sorting::{Inserted, SliceOrder};
use state::State;
use state::table::capacity::Slot;

use super::Rule;
use crate::feasible::{Checker, datacenter, in_pool};

/// Number of excluded nodes to name for each rule.
const EXAMPLES_MAX: usize = 20;

/// The nodes of one class that no rule has excluded yet.
struct Remaining<'a> {
    representative: &'a Node,
    members: Vec<(NodeId, &'a Slot)>,
}

pub(super) struct Funnel<'a> {
    state: &'a State,
    classes: Vec<Remaining<'a>>,
    left: u64,
    pub(super) rules: Vec<Rule>,
}

impl<'a> Funnel<'a> {
    pub(super) fn of_ready_nodes(state: &'a State) -> Self {
        let classes = state.ready_classes().filter_map(|(_, class)| {
            Some(Remaining { representative: state.node(class.first()?)?, members: class.nodes().collect() })
        });
        let all = state.nodes().len();
        let mut funnel = Funnel { state, classes: classes.collect(), left: all as u64, rules: Vec::new() };
        let others = all - funnel.feasible().count();
        let unready = state.nodes().filter(|node| !node.ready()).take(others);
        let (troubled, rest): (Vec<&Node>, _) = unready
            .map(|node| &**node)
            .partition(|node| node.faults.cannot_write().is_some() && !node.is_unreachable());
        let ids = |nodes: &[&Node]| nodes.iter().map(|node| node.id).collect();
        funnel.step("ready and eligible", (others - troubled.len()) as u64, ids(&rest));
        if !troubled.is_empty() {
            funnel.step("a disk that takes writes", troubled.len() as u64, ids(&troubled));
        }
        funnel
    }

    pub(super) fn through_pool_and_datacenters(&mut self, job: &Job) {
        self.keep(&format!("node pool \"{}\"", job.node_pool), |node| in_pool(job, node));
        let in_datacenter = |node: &Node| datacenter::matches_any(&job.datacenters, &node.datacenter);
        self.keep(&format!("datacenters {}", job.datacenters.join(", ")), in_datacenter);
    }

    /// Counts each infeasible node under its first reason, and returns these counts.
    pub(super) fn through_constraints(&mut self, job: &Job, group: &TaskGroup) -> BTreeMap<String, u64> {
        let checker = Checker::for_placing(self.state, job, group);
        let mut excluded: BTreeMap<String, Vec<NodeId>> = BTreeMap::new();
        for Remaining { representative, members } in &mut self.classes {
            if checker.escapes_class() {
                members.retain(|(id, _)| {
                    let reason = self.state.node(*id).and_then(|node| checker.reason_against(node));
                    reason.map(|reason| excluded.entry(reason).or_default().push(*id)).is_none()
                });
            } else if let Some(reason) = checker.reason_against(representative) {
                excluded.entry(reason).or_default().extend(members.drain(..).map(|(id, _)| id));
            }
        }
        let counts = excluded.iter().map(|(reason, ids)| (reason.clone(), ids.len() as u64)).inserted();
        for (reason, count) in largest_first(&counts) {
            self.step(reason, *count, excluded.remove(reason).unwrap_or_default());
        }
        counts
    }

    /// Adds rules of which only the counts are known, leaving out those already told.
    pub(super) fn by_count(&mut self, counts: &BTreeMap<String, u64>, told: &BTreeMap<String, u64>) {
        for (rule, count) in largest_first(counts).filter(|(rule, _)| !told.contains_key(*rule)) {
            self.step(rule, *count, Vec::new());
        }
    }

    /// Adds a rule that excludes up to `count` nodes. Of `excluded`, it names those with the lowest ids.
    pub(super) fn step(&mut self, rule: &str, count: u64, mut excluded: Vec<NodeId>) {
        let ruled_out = count.min(self.left);
        self.left -= ruled_out;
        excluded.order();
        let named = excluded.iter().take(EXAMPLES_MAX).filter_map(|id| self.state.node(*id));
        let mut examples: Vec<_> = named.map(|node| node.name.clone()).collect();
        examples.order();
        self.rules.push(Rule { rule: rule.to_owned(), ruled_out, left: self.left, examples });
    }

    /// The nodes that pass the rules so far, whatever their capacity.
    pub(super) fn feasible(&self) -> impl Iterator<Item = (NodeId, &'a Slot)> {
        self.classes.iter().flat_map(|class| &class.members).copied()
    }

    fn keep(&mut self, rule: &str, passes: impl Fn(&Node) -> bool) {
        let failing = self.classes.extract_if(.., |class| !passes(class.representative));
        let excluded: Vec<_> = failing.flat_map(|class| class.members).map(|(id, _)| id).collect();
        self.step(rule, excluded.len() as u64, excluded);
    }
}

fn largest_first(counts: &BTreeMap<String, u64>) -> impl Iterator<Item = (&String, &u64)> {
    let mut counts: Vec<_> = counts.iter().collect();
    counts.order_by_key(|(_, count)| Reverse(**count));
    counts.into_iter()
}
