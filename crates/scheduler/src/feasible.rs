//! Feasibility: whether a task group may run on a node, and if not, why.

pub mod constraint;
pub mod datacenter;
pub mod device;
pub mod distinct;
pub mod driver;
mod ingress;
pub mod network;
pub mod quantity;
pub mod volume;
pub mod waits;

use std::cell::RefCell;
use std::collections::BTreeMap;

use model::job::defaults::ALL_NODE_POOL;
use model::job::{Constraint, Operand};
use model::{Allocation, Job, Node, NodeId, TaskGroup};
use state::State;

use constraint::Condition;

pub use driver::MISSING_DRIVERS;
pub use model::node::target;

/// A group's node requirements, with constraints parsed and patterns compiled once.
pub struct Checker<'a> {
    namespace: &'a str,
    group: &'a TaskGroup,
    /// The job's constraints.
    first: Vec<Condition<'a>>,
    drivers: driver::Drivers<'a>,
    /// The constraints of the group and its tasks.
    second: Vec<Condition<'a>>,
    devices: device::Devices<'a>,
    /// Set if the question is where a new allocation may start, and not whether one may stay.
    waits: Option<waits::Waits>,
    kept_ports: Option<ingress::KeptPorts>,
}

impl<'a> Checker<'a> {
    pub fn new(job: &'a Job, group: &'a TaskGroup) -> Self {
        let tasks = group.tasks.iter().flat_map(|task| &task.constraints);
        Checker {
            group,
            namespace: &job.namespace,
            first: conditions(job.constraints.iter()),
            drivers: driver::Drivers::of(group),
            second: conditions(group.constraints.iter().chain(tasks)),
            devices: device::Devices::of(group),
            waits: None,
            kept_ports: None,
        }
    }

    /// Also applies what keeps new allocations from a node for a while, and stops none.
    pub fn for_placing(state: &State, job: &'a Job, group: &'a TaskGroup) -> Self {
        Checker {
            waits: Some(waits::Waits::of(state, job, group)),
            kept_ports: ingress::KeptPorts::of(state, job, group),
            ..Checker::new(job, group)
        }
    }

    pub fn devices(&self) -> &device::Devices<'a> {
        &self.devices
    }

    /// True when a constraint uses an attribute that can differ within a node class.
    pub fn escapes_class(&self) -> bool {
        self.first.iter().chain(&self.second).any(Condition::escapes_class)
            || network::escapes_class(self.group)
            || self.kept_ports.is_some()
    }

    /// The first reason against a node that holds for its whole class.
    pub fn reason_against_class(&self, node: &Node) -> Option<String> {
        self.reason(node, &|condition| !condition.escapes_class()).or_else(|| {
            network::reason_against(self.group, node).filter(|_| !network::escapes_class(self.group))
        })
    }

    /// The first reason against a node, worded as `ConstraintFiltered` counts it.
    pub fn reason_against(&self, node: &Node) -> Option<String> {
        self.reason(node, &|_| true)
            .or_else(|| network::reason_against(self.group, node))
            .or_else(|| self.kept_ports.as_ref()?.reason_against(self.group, node))
    }

    fn reason(&self, node: &Node, counts: &dyn Fn(&Condition<'a>) -> bool) -> Option<String> {
        let broken = |conditions: &[Condition<'a>]| {
            let broken = conditions.iter().find(|condition| counts(condition) && !condition.holds(node));
            broken.map(Condition::text)
        };
        broken(&self.first)
            .or_else(|| self.drivers.reason_against(node))
            .or_else(|| broken(&self.second))
            .or_else(|| volume::reason_against(self.namespace, self.group, node))
            .or_else(|| self.devices.reason_against(node))
            .or_else(|| self.waits?.reason_against(self.group, node))
    }
}

/// True when a node is of the job's pool and datacenters.
pub fn in_reach(job: &Job, node: &Node) -> bool {
    in_pool(job, node) && datacenter::matches_any(&job.datacenters, &node.datacenter)
}

pub(crate) fn in_pool(job: &Job, node: &Node) -> bool {
    job.node_pool == ALL_NODE_POOL || job.node_pool == node.node_pool
}

/// Checks many nodes against one group's requirements, ignoring capacity.
pub struct NodeFilter<'a> {
    state: &'a State,
    job: &'a Job,
    group: &'a TaskGroup,
    checker: Checker<'a>,
    hosts: Option<distinct::Scope>,
    /// The nodes that [`Self::stays`] has judged. Many allocations may share one.
    judged: RefCell<BTreeMap<NodeId, bool>>,
}

impl<'a> NodeFilter<'a> {
    pub fn new(state: &'a State, job: &'a Job, group: &'a TaskGroup) -> Self {
        NodeFilter {
            state,
            job,
            group,
            checker: Checker::new(job, group),
            hosts: distinct::hosts(job, group),
            judged: RefCell::default(),
        }
    }

    /// True if the node is feasible.
    pub fn node(&self, node: &Node) -> bool {
        in_reach(self.job, node) && self.checker.reason_against(node).is_none()
    }

    /// True when an allocation may stay on its node under this version of its job.
    pub fn stays(&self, alloc: &Allocation) -> bool {
        let is_feasible = || self.state.node(alloc.node_id).is_some_and(|node| self.node(node));
        if !*self.judged.borrow_mut().entry(alloc.node_id).or_insert_with(is_feasible) {
            return false;
        }
        let Some(scope) = self.hosts else {
            return true;
        };
        let mut others = self.state.allocs_of_node(alloc.node_id).filter(|other| {
            let of_job = other.job_id == self.job.id && other.namespace == self.job.namespace;
            let counts = scope == distinct::Scope::Job || other.task_group == self.group.name;
            of_job && counts && other.id != alloc.id && !other.terminal()
        });
        others.next().is_none()
    }
}

/// The constraints that depend only on a node, which excludes the `distinct_*` ones.
fn conditions<'a>(constraints: impl Iterator<Item = &'a Constraint>) -> Vec<Condition<'a>> {
    let distinct = |constraint: &&Constraint| {
        let operand = Operand::parse(&constraint.operand);
        matches!(operand, Some(Operand::DistinctHosts | Operand::DistinctProperty))
    };
    constraints.filter(|constraint| !distinct(constraint)).map(Condition::new).collect()
}
