//! Chooses a node for each allocation of a job. Feasibility is checked once per task group; each placement then takes
//! the best of all feasible nodes. See `docs/internals/scheduling.md`.

mod attribute_groups;
mod candidates;
mod cluster_view;
mod csi_volumes;
mod feasible_nodes;
mod group_metrics;
mod group_placement;
mod metric;
mod preemption;
mod ranking;
mod reasons;
mod request;
mod score;
mod settings;
mod tie_break;
mod unlisted;
mod volumes;

use std::collections::BTreeMap;

use model::id::{AllocId, NodeId, Seed};
use model::resources::Assigned;
use model::resources::used::Used;
use model::{AllocMetric, AllocatedResources, Job, Node, Plan, TaskGroup};
use state::{Homes, Member, State};

use crate::feasible::device::Devices;
use cluster_view::ClusterView;
use group_placement::GroupPlacement;

pub use crate::feasible::MISSING_DRIVERS;
pub(crate) use settings::Settings;

/// Node preferences of one placement, in addition to the rules of its task group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementHints {
    /// Nodes on which a predecessor failed. They get a score penalty.
    pub avoid: Vec<NodeId>,
    /// The node with the predecessor's data. It is chosen if it has enough capacity.
    pub prefer: Option<NodeId>,
    /// The only acceptable node, for system jobs.
    pub only: Option<NodeId>,
    /// The index in the allocation's name.
    pub index: u64,
    /// The allocation that this one replaces, and whose claims on host volumes it gets. Nil for none.
    pub previous: AllocId,
    /// It runs beside the allocation of its name.
    pub canary: bool,
}

impl PlacementHints {
    pub(crate) fn member<'a>(&self, group: &'a TaskGroup) -> Member<'a> {
        Member { group, index: self.index, previous: self.previous, is_canary: self.canary }
    }
}

/// The result of a successful placement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Choice {
    pub node_id: NodeId,
    /// Ports, cores and devices assigned on the node.
    pub given: Assigned,
    /// Allocations to evict from the node.
    pub preempted: Vec<AllocId>,
}

/// Why a placement found no node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refused {
    /// No node is feasible.
    Filtered,
    /// Some nodes are feasible, but none has enough capacity.
    Exhausted,
}

/// The resources that one more allocation of the group would get on a node that has `used` in use.
pub(crate) fn fit(
    group: &TaskGroup,
    devices: &Devices<'_>,
    node: &Node,
    used: &Used,
) -> Option<AllocatedResources> {
    let given = request::GroupRequest::of(group, false, true).assign(node, used, devices, 0).ok()?;
    Some(AllocatedResources::of_group(group, &given))
}

/// Chooses nodes for one job.
pub struct Stack<'a> {
    cluster: ClusterView<'a>,
    current: Option<GroupPlacement<'a>>,
    eligible: BTreeMap<String, bool>,
    escaped: bool,
}

impl<'a> Stack<'a> {
    /// The resources of the `stopped` allocations count as free.
    pub fn new(state: &'a State, job: &'a Job, stopped: &[AllocId], seed: Seed) -> Self {
        let cluster = ClusterView::new(state, job, stopped, seed);
        Stack { cluster, current: None, eligible: BTreeMap::new(), escaped: false }
    }

    /// Chooses as if the job's namespace might evict the work of others, for explanations.
    pub(crate) fn preempting_others(mut self) -> Self {
        self.cluster.allow_preempting_others();
        self
    }

    /// Takes the resources of the plan's placements from position `first` on, which another stack has made. No group may
    /// be entered.
    pub(crate) fn reserve(&mut self, plan: &Plan, first: usize) {
        let state = self.cluster.state();
        for placement in &plan.placements[first..] {
            let job = state.job_of_placement(plan, placement);
            let Some(group) = job.and_then(|job| job.group(&placement.task_group)) else { continue };
            let preempted: Vec<_> =
                placement.preempted.iter().filter_map(|id| Some(&**state.alloc(*id)?)).collect();
            self.cluster.place(placement.node_id, group, &placement.given, &preempted);
            self.cluster.mount_volumes(placement.node_id, group, placement.index);
        }
    }

    /// Starts placing one of the job's task groups and finds its feasible nodes. `placements` is how many are expected. It
    /// changes no result: for many, all nodes are ranked at once, and for few only those that may be the best.
    pub fn enter_group(&mut self, group: &TaskGroup, placements: usize) {
        self.current = None;
        let Some(group) = self.cluster.job().group(&group.name) else { return };
        let nodes = self.current.insert(GroupPlacement::new(&self.cluster, group, placements)).nodes();
        // What a volume waits for may happen on any node.
        self.escaped |= nodes.checker().escapes_class() || group.csi_claims(0).next().is_some();
        for (index, class) in self.cluster.classes().iter().enumerate() {
            *self.eligible.entry(class.name.to_owned()).or_default() |=
                nodes.reason_against_class(index).is_none();
        }
    }

    /// Chooses the best node for one more allocation of the entered group and reserves its resources.
    pub fn select(&mut self, group: &TaskGroup, hints: &PlacementHints) -> Result<Choice, Refused> {
        let current = self.current.as_mut().ok_or(Refused::Filtered)?;
        assert_eq!(current.group().name, group.name, "a group is entered before its allocations are placed");
        current.select(&mut self.cluster, hints)
    }

    /// True if a node meets the entered group's constraints.
    pub(crate) fn is_candidate(&mut self, node: NodeId) -> bool {
        self.current.as_mut().is_some_and(|current| current.nodes().find(&self.cluster, node).is_some())
    }

    /// Whether `distinct_hosts`, `distinct_property` or its volumes keep an allocation of the present group from the node.
    pub(crate) fn is_excluded(&mut self, node: NodeId, hints: &PlacementHints) -> bool {
        self.current.as_mut().is_some_and(|current| current.is_excluded(&self.cluster, node, hints))
    }

    pub(crate) fn homes(&self) -> &Homes<'a> {
        self.cluster.homes()
    }

    pub(crate) fn job(&self) -> &'a Job {
        self.cluster.job()
    }

    /// The node counts that all placement metrics of the job start from.
    pub(crate) fn base_metric(&self) -> AllocMetric {
        self.cluster.base_metric()
    }

    /// Finishes the entered group. Returns the metrics of its failed placements, if there were any.
    pub fn leave_group(&mut self) -> Option<AllocMetric> {
        self.current.take()?.metrics().take_failure()
    }

    /// Undoes the only placement of a stack that began without stopped allocations. No group may be entered.
    pub(crate) fn take_back(&mut self, group: &TaskGroup) {
        self.cluster.take_back(&group.name);
    }

    /// Takes the metrics of the group's first successful placement.
    pub fn placed(&mut self) -> Option<AllocMetric> {
        self.current.as_mut()?.metrics().take_first_placement()
    }

    /// For each node class, whether any group is feasible on it; and whether a constraint uses an attribute that can
    /// differ within a class.
    pub fn class_eligibility(&self) -> (BTreeMap<String, bool>, bool) {
        (self.eligible.clone(), self.escaped)
    }
}
