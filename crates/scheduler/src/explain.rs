//! Explains a job: its placement, what its unplaced allocations lack, why its allocations fail and what it waits for.
//! It needs only a snapshot, so any server can do it.

mod checks;
mod children;
mod condition;
mod current;
mod defect;
mod drivers;
mod evictions;
mod failure;
mod findings;
mod funnel;
mod handover;
mod health;
mod history;
mod holds;
mod homes;
mod left_behind;
mod maintenance;
mod members;
mod nearest;
mod next_attempt;
mod notice;
mod oom_kills;
mod outcome;
mod paced;
mod ports;
mod reason;
mod signs;
mod stop_waits;
mod volumes;
mod waiting;
mod wording;

use std::collections::{BTreeMap, BTreeSet};

use model::id::Seed;
use model::metric::NodeScore;
use model::resources::Assigned;
use model::{AllocatedResources, DeploymentId, Job, NodeId, TaskGroup};
use sorting::Inserted;
use state::State;
use uuid::Uuid;

use crate::feasible::MISSING_DRIVERS;
use crate::stack::{PlacementHints, Stack};
use funnel::Funnel;
use members::Members;
use nearest::nearest;

pub use condition::{job_condition, node_condition, node_faults, reported_faults};
pub use current::{current, is_broken, is_restarting, runs_everywhere, sort_living_first, worst};
pub(crate) use defect::Defect;
pub use defect::failing_check_count;
pub use drivers::missing_drivers;
pub use evictions::forbidden_eviction;
pub use failure::{Failure, failures};
pub use findings::Findings;
pub use health::{Health, failed_placement, node_state, stalls};
pub use holds::{dependencies, holds};
pub use homes::{data_wait, doubted_volumes};
pub use left_behind::{data_warnings, left_behind};
pub use maintenance::{node_signs, server_signs};
pub use next_attempt::NextAttempt;
pub use notice::{Notice, Outlook, notices};
pub use outcome::{Progress, failed_deployment, failed_evaluation, halted, progress};
pub use paced::{kept_by_drain, may_stall, paced};
pub use ports::port_holder;
pub use reason::shortage;
pub use signs::{Gap, PATIENCE_NS, Sign, Timer, signs};
pub use stop_waits::{awaited_members, excused_members, kept_idle_members, stop_warning};
pub use volumes::{missing_host_volumes, volume_waits};
pub use waiting::{awaits_promotion, deployment_wait, drain_waits};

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
    /// Allocations that are alive. One that surges counts as one with its replacement.
    pub alive: i64,
    /// The places of a batch job whose work has succeeded.
    pub done: i64,
    /// Allocations of the present version that work or have succeeded. In an active deployment they are healthy too.
    pub ready: i64,
    /// Which drivers the nodes lack, and why.
    pub missing_drivers: Vec<String>,
    /// The filter steps from all nodes to those that could take one more allocation.
    pub rules: Vec<Rule>,
    /// The best nodes for one more allocation, with the parts of their scores.
    pub best: Vec<NodeScore>,
    /// If no node fits, those that lack the least.
    pub nearest: Vec<Nearest>,
}

impl GroupExplanation {
    pub fn is_ready(&self) -> bool {
        self.ready >= self.wanted
    }
}

/// Explains every group of a job.
pub fn explain(state: &State, job: &Job) -> Vec<GroupExplanation> {
    explain_each(state, job).collect()
}

/// Like [`explain`], one group at a time.
pub fn explain_each<'a>(state: &'a State, job: &'a Job) -> impl Iterator<Item = GroupExplanation> {
    // Nodes that are equally good come in the same order on every server.
    let seed = Seed(Uuid::from_u64_pair(job.create_index, job.modify_index));
    let active = state.open_deployment(job).filter(|open| open.status.active()).map(|open| open.id);
    let mut members = Members::of(state, job);
    // One for all groups, because it reads every allocation of the job.
    let mut stack = Stack::new(state, job, &[], seed);
    let of_group = move |group: &TaskGroup| {
        let members = members.remove(group.name.as_str()).unwrap_or_default();
        explain_group(state, job, group, &members, active, &mut stack)
    };
    job.task_groups.iter().map(of_group)
}

fn explain_group(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    members: &Members<'_>,
    active: Option<DeploymentId>,
    stack: &mut Stack<'_>,
) -> GroupExplanation {
    let mut funnel = Funnel::of_ready_nodes(state);
    funnel.through_pool_and_datacenters(job);
    let told = funnel.through_constraints(job, group);
    let lacks_drivers = told.contains_key(MISSING_DRIVERS);
    stack.enter_group(group, 1);
    // With `per_alloc`, the nodes depend on which allocation is missing.
    let taken: BTreeSet<u64> = members.live.iter().filter_map(|alloc| alloc.index()).inserted();
    let index = (0..group.count.unsigned_abs()).find(|index| !taken.contains(index)).unwrap_or(0);
    // Room on a node that has its allocation already is of no use to a system job.
    let served = members.served_nodes(job);
    let open = || funnel.feasible().filter(|(node, _)| !served.contains(node));
    let only = open().next().map(|(node, _)| node).filter(|_| !served.is_empty());
    let hints = PlacementHints { index, only, ..PlacementHints::default() };
    let choice = stack.select(group, &hints).ok();
    let (found, over_quota) =
        (choice.is_some(), choice.and_then(|choice| quota_rule(state, job, group, &choice.given)));
    let best =
        stack.placed().filter(|_| over_quota.is_none()).map(|metric| metric.scores).unwrap_or_default();
    let is_allowed = |(node, _): &(NodeId, _)| !stack.is_excluded(*node, &hints);
    let nearest = if found { Vec::new() } else { nearest(state, group, open().filter(is_allowed)) };
    let room = stack.leave_group().unwrap_or_default();
    if found {
        stack.take_back(group);
    }
    funnel.by_count(&room.constraint_filtered, &told);
    funnel.by_count(&room.dimension_exhausted, &BTreeMap::new());
    if let Some(rule) = over_quota {
        funnel.step(&rule, u64::MAX, Vec::new());
    }
    GroupExplanation {
        name: group.name.clone(),
        wanted: members.wanted(state, job, group),
        alive: members.alive(state),
        done: members.done(),
        ready: members.ready(state, job, active),
        missing_drivers: if lacks_drivers { missing_drivers(state, job, group) } else { Vec::new() },
        rules: funnel.rules,
        best,
        nearest,
    }
}

/// The quota and its limits, if they allow no further allocation of the group on any node.
pub(crate) fn quota_against(state: &State, job: &Job, group: &TaskGroup) -> Option<String> {
    quota_rule(state, job, group, &Assigned::default())
}

/// The limits that one more allocation would exceed, if any.
fn quota_rule(state: &State, job: &Job, group: &TaskGroup, given: &Assigned) -> Option<String> {
    let budget = state.quota_budget(&job.namespace, [])?;
    let reasons = budget.check(&job.node_pool, &AllocatedResources::of_group(group, given)).err()?;
    Some(format!("quota \"{}\": {}", budget.quota.name, reasons.join(", ")))
}
