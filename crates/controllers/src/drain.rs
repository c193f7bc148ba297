//! Drains nodes: decides which allocations migrate now and which drains are complete.
//!
//! Services migrate at the pace of their `migrate` block, counted across the cluster. Batch and sysbatch work may run until
//! the deadline, and system jobs stop last. At the deadline everything that remains is stopped.

mod group;
mod health;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use model::id::{AllocId, JobKey, NodeId};
use model::{Allocation, JobType, Node};
use state::State;

/// The drain progress for the leader to write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Drains {
    /// Allocations to migrate now.
    pub allocs: Vec<AllocId>,
    /// Nodes whose drain is over.
    pub nodes: Vec<NodeId>,
}

/// The nodes that are being drained.
#[derive(Debug, Default)]
pub struct Drainer {
    nodes: BTreeSet<NodeId>,
}

impl Drainer {
    /// Loads all active drains from the state.
    pub fn new(state: &State) -> Self {
        Drainer { nodes: state.nodes().filter(|node| node.drain.is_some()).map(|node| node.id).collect() }
    }

    /// Records a node's current state.
    pub fn note(&mut self, node: &Node) {
        if node.drain.is_some() {
            self.nodes.insert(node.id);
        } else {
            self.nodes.remove(&node.id);
        }
    }

    /// Drops a removed node.
    pub fn forget(&mut self, node: NodeId) {
        self.nodes.remove(&node);
    }

    /// How many nodes are being drained.
    pub fn count(&self) -> usize {
        self.nodes.len()
    }

    /// Decides the next step, for at most `max` allocations.
    pub fn decide(&self, state: &State, now_ns: i64, max: usize) -> Drains {
        let mut drains = Drains::default();
        let mut jobs = BTreeSet::new();
        for node in self.nodes.iter().filter_map(|id| state.node(*id)) {
            let Some(drain) = &node.drain else { continue };
            let left: Vec<&Allocation> = state.left_on(node).collect();
            if drain.forced(now_ns) {
                drains.allocs.extend(left.iter().filter(|alloc| stays(alloc)).map(|alloc| alloc.id));
                drains.nodes.push(node.id);
            } else if left.is_empty() {
                drains.nodes.push(node.id);
            } else if left.iter().all(|alloc| alloc.job.kind == JobType::System) {
                drains.allocs.extend(left.iter().filter(|alloc| stays(alloc)).map(|alloc| alloc.id));
            } else {
                let services = left.iter().filter(|alloc| alloc.job.kind == JobType::Service && stays(alloc));
                jobs.extend(services.map(|alloc| alloc.job_key()));
            }
        }
        for job in &jobs {
            if drains.allocs.len() > max {
                break;
            }
            drains.allocs.extend(self.of_service(state, job, now_ns));
        }
        if drains.allocs.len() > max {
            // A drain may complete only together with all of the node's remaining allocations.
            drains.allocs.truncate(max);
            drains.nodes.retain(|node| state.allocs_of_node(*node).all(|alloc| !stays(alloc)));
        }
        drains
    }

    fn of_service(&self, state: &State, key: &JobKey, now_ns: i64) -> Vec<AllocId> {
        // The scheduler stops the allocations of stopped jobs and removed groups.
        let Some(job) = state.job(key).filter(|job| !job.stop) else {
            return Vec::new();
        };
        let allocs: Vec<&Allocation> = state.allocs_of_job(key).map(|alloc| &**alloc).collect();
        let of_group = |group| group::leaving(state, job, group, &allocs, now_ns);
        job.task_groups.iter().flat_map(of_group).collect()
    }
}

/// True for an allocation that has not been asked to leave its node.
fn stays(alloc: &Allocation) -> bool {
    !alloc.terminal() && !alloc.desired_transition.should_migrate()
}
