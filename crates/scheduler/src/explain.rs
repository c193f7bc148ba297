//! Explains a job's placement and what its unplaced allocations lack. It needs only a snapshot, so any server can do
//! it.

use std::collections::BTreeMap;

use model::id::Seed;
use model::job::defaults::ALL_NODE_POOL;
use model::metric::NodeScore;
use model::resources::Assigned;
use model::resources::fit::ResourceAmount;
use model::{AllocMetric, AllocatedResources, ClientStatus, DesiredStatus, Job, JobType, Node, TaskGroup};
use state::State;
use uuid::Uuid;

use crate::feasible::{Checker, datacenter};
use crate::stack::{PlacementHints, Stack};

/// Number of almost-fitting nodes to list.
const NEAREST_MAX: usize = 5;
/// Number of excluded nodes to name for each rule.
const EXAMPLES_MAX: usize = 20;

/// One filter step and its node counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// The rule, as `ConstraintFiltered` and `DimensionExhausted` word it.
    pub rule: String,
    /// Nodes that pass the earlier rules and fail this one.
    pub ruled_out: u64,
    /// Nodes that remain.
    pub left: u64,
    /// Names of some excluded nodes. Empty for rules about capacity and other allocations.
    pub examples: Vec<String>,
}

/// A feasible node with too little capacity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Nearest {
    pub node_id: String,
    pub node_name: String,
    /// How much is missing, by dimension: `cpu` in MHz, `memory` and `disk` in MiB.
    pub missing: BTreeMap<String, i64>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct GroupExplanation {
    pub name: String,
    /// The desired count. For a system job, it depends on the feasible nodes.
    pub wanted: i64,
    /// Allocations that are alive.
    pub alive: i64,
    /// Completed allocations of a batch job.
    pub done: i64,
    /// The filter steps from all nodes to those that could take one more allocation.
    pub rules: Vec<Rule>,
    /// The best nodes for one more allocation, with the parts of their scores.
    pub best: Vec<NodeScore>,
    /// If no node fits, those that lack the least.
    pub nearest: Vec<Nearest>,
}

/// Explains every group of a job.
pub fn explain(state: &State, job: &Job) -> Vec<GroupExplanation> {
    // Nodes that are equally good come in the same order on every server.
    let seed = Seed(Uuid::from_u64_pair(job.create_index, job.modify_index));
    job.task_groups.iter().map(|group| explain_group(state, job, group, seed)).collect()
}

fn explain_group(state: &State, job: &Job, group: &TaskGroup, seed: Seed) -> GroupExplanation {
    let key = job.key();
    let alive = state.allocs_of_job(&key).filter(|own| own.task_group == group.name && !own.terminal());
    let alive = i64::try_from(alive.count()).unwrap_or(i64::MAX);
    let done = state.allocs_of_job(&key).filter(|own| {
        let finished =
            own.client_status == ClientStatus::Complete && own.desired_status == DesiredStatus::Run;
        own.task_group == group.name && own.job_create_index == job.create_index && finished
    });
    let done = if batch(job) { i64::try_from(done.count()).unwrap_or(i64::MAX) } else { 0 };
    let mut funnel = Funnel { rules: Vec::new(), left: state.nodes().count() as u64 };
    let nodes = funnel.through_nodes(state, job);
    let metric = funnel.through_constraints(job, group, &nodes);
    let mut stack = Stack::new(state, job, &[], seed);
    stack.enter_group(group);
    let choice = stack.select(group, &PlacementHints::default()).ok();
    let (found, over_quota) =
        (choice.is_some(), choice.and_then(|choice| quota_rule(state, job, group, &choice.given)));
    let best =
        stack.placed().filter(|_| over_quota.is_none()).map(|metric| metric.scores).unwrap_or_default();
    let room = stack.leave_group().unwrap_or_default();
    funnel.by_count(&room.constraint_filtered, &metric.constraint_filtered);
    funnel.by_count(&room.dimension_exhausted, &BTreeMap::new());
    let nearest = if found { Vec::new() } else { nearest(state, job, group, &nodes) };
    if let Some(rule) = over_quota {
        funnel.step(&rule, 0);
    }
    GroupExplanation {
        name: group.name.clone(),
        wanted: crate::kind::desired_total(state, job, group),
        alive,
        done,
        rules: funnel.rules,
        best,
        nearest,
    }
}

/// The limits that one more allocation would exceed, if any.
fn quota_rule(state: &State, job: &Job, group: &TaskGroup, given: &Assigned) -> Option<String> {
    let budget = state.quota_budget(&job.namespace, [])?;
    let reasons = budget.check(&job.node_pool, &AllocatedResources::of_group(group, given)).err()?;
    Some(format!("quota \"{}\": {}", budget.quota.name, reasons.join(", ")))
}

fn batch(job: &Job) -> bool {
    matches!(job.kind, JobType::Batch | JobType::Sysbatch)
}

struct Funnel {
    rules: Vec<Rule>,
    left: u64,
}

impl Funnel {
    fn step(&mut self, rule: &str, left: u64) {
        let ruled_out = self.left.saturating_sub(left);
        self.left = left;
        self.rules.push(Rule { rule: rule.to_owned(), ruled_out, left, examples: Vec::new() });
    }

    /// Adds a rule and removes the nodes that fail it.
    fn keep(&mut self, rule: &str, nodes: &mut Vec<&Node>, passes: impl Fn(&Node) -> bool) {
        let excluded: Vec<_> = nodes.extract_if(.., |node| !passes(node)).collect();
        self.step(rule, nodes.len() as u64);
        self.name_examples(rule, &excluded);
    }

    fn name_examples(&mut self, rule: &str, excluded: &[&Node]) {
        if let Some(rule) = self.rules.iter_mut().rfind(|known| known.rule == rule) {
            rule.examples = excluded.iter().take(EXAMPLES_MAX).map(|node| node.name.clone()).collect();
            rule.examples.sort();
        }
    }

    /// Ready nodes of the job's pool and datacenters.
    fn through_nodes<'a>(&mut self, state: &'a State, job: &Job) -> Vec<&'a Node> {
        let mut nodes: Vec<&Node> = state.nodes().map(|node| &**node).collect();
        self.keep("ready and eligible", &mut nodes, Node::ready);
        let in_pool = |node: &Node| job.node_pool == ALL_NODE_POOL || node.node_pool == job.node_pool;
        self.keep(&format!("node pool \"{}\"", job.node_pool), &mut nodes, in_pool);
        let in_datacenter = |node: &Node| datacenter::matches_any(&job.datacenters, &node.datacenter);
        self.keep(&format!("datacenters {}", job.datacenters.join(", ")), &mut nodes, in_datacenter);
        nodes
    }

    /// Counts each infeasible node under its first reason.
    fn through_constraints(&mut self, job: &Job, group: &TaskGroup, nodes: &[&Node]) -> AllocMetric {
        let checker = Checker::new(job, group);
        let mut excluded: BTreeMap<String, Vec<&Node>> = BTreeMap::new();
        for (reason, node) in nodes.iter().filter_map(|node| Some((checker.reason_against(node)?, *node))) {
            excluded.entry(reason).or_default().push(node);
        }
        let counts = excluded.iter().map(|(reason, nodes)| (reason.clone(), nodes.len() as u64));
        let metric = AllocMetric { constraint_filtered: counts.collect(), ..AllocMetric::default() };
        self.by_count(&metric.constraint_filtered, &BTreeMap::new());
        excluded.iter().for_each(|(reason, nodes)| self.name_examples(reason, nodes));
        metric
    }

    /// Adds rules by the number of nodes that they exclude, leaving out those already reported.
    fn by_count(&mut self, counts: &BTreeMap<String, u64>, told: &BTreeMap<String, u64>) {
        let mut counts: Vec<_> = counts.iter().filter(|(rule, _)| !told.contains_key(*rule)).collect();
        counts.sort_by_key(|(rule, count)| (std::cmp::Reverse(**count), (*rule).clone()));
        for (rule, count) in counts {
            self.step(rule, self.left.saturating_sub(*count));
        }
    }
}

/// Feasible nodes, ordered by the share of their capacity that is missing.
fn nearest(state: &State, job: &Job, group: &TaskGroup, nodes: &[&Node]) -> Vec<Nearest> {
    let asked = ResourceAmount::of_alloc(&AllocatedResources::of_group(group, &Assigned::default()));
    let checker = Checker::new(job, group);
    let mut lacking = Vec::new();
    for node in nodes.iter().filter(|node| checker.reason_against(node).is_none()) {
        let room = ResourceAmount::of_node(node);
        let used = state.used_of_node(node.id).map(|used| used.room).unwrap_or_default();
        let free = room.minus(used);
        let dimensions = [
            ("cpu", asked.cpu - free.cpu, room.cpu),
            ("memory", asked.memory_mb - free.memory_mb, room.memory_mb),
            ("disk", asked.disk_mb - free.disk_mb, room.disk_mb),
        ];
        let short = dimensions.iter().filter(|(_, missing, _)| *missing > 0);
        // In thousandths, so that their order needs no floating point.
        let share: i64 =
            short.clone().map(|(_, missing, all)| missing.saturating_mul(1_000) / all.max(&1)).sum();
        let missing = short.map(|(name, missing, _)| ((*name).to_owned(), *missing)).collect();
        lacking.push((share, node.id, node.name.clone(), missing));
    }
    lacking.sort();
    let named = lacking.into_iter().take(NEAREST_MAX);
    let nearest = named.map(|(_, id, node_name, missing)| Nearest { node_id: id.text(), node_name, missing });
    nearest.collect()
}
