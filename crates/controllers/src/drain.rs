//! Drains nodes: decides which allocations migrate now and which drains are complete.
//!
//! Services migrate at the pace of their `migrate` block, counted across the cluster. Batch and sysbatch work may run until
//! the deadline, and system jobs stop last. At the deadline everything that remains is stopped. CSI
//! plugins wait for the allocations with volumes, also then. A protected group has no deadline, and moves only if it
//! finds room. The moves of a rebalancing share that pace.

mod group;
mod health;
mod moves;
mod plugins;

use std::collections::BTreeSet;

use model::id::{AllocId, JobKey, NodeId};
use model::{Allocation, JobType, Node};
use scheduler::places::Places;
use scheduler::protected;
use sorting::Inserted;
use state::{MoveSteps, State};

/// The drain progress for the leader to write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Drains {
    /// Allocations to migrate now.
    pub allocs: Vec<AllocId>,
    /// Nodes whose drain is over.
    pub nodes: Vec<NodeId>,
    /// The steps of surges and of a rebalancing.
    pub moves: MoveSteps,
}

/// The nodes that are being drained.
#[derive(Debug, Default)]
pub struct Drainer {
    nodes: BTreeSet<NodeId>,
}

impl Drainer {
    /// Loads all active drains from the state.
    pub fn new(state: &State) -> Self {
        Drainer { nodes: state.nodes().filter(|node| node.drain.is_some()).map(|node| node.id).inserted() }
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
        let (mut jobs, mut needed) = (BTreeSet::new(), BTreeSet::new());
        for node in self.nodes.iter().filter_map(|id| state.node(*id)) {
            let Some(drain) = &node.drain else { continue };
            let mut left: Vec<&Allocation> = state.left_on(node).collect();
            let plugins = plugins::take_needed(&mut left, drain, now_ns);
            needed.extend(plugins.iter().map(|alloc| alloc.id));
            // It was marked while it was spared, has found no room after all, and needs an evaluation to stop.
            let unspared = left.iter().filter(|alloc| is_stuck(state, alloc) && !drain.spares(alloc));
            drains.allocs.extend(unspared.map(|alloc| alloc.id));
            if drain.forced(now_ns) && left.iter().any(|alloc| drain.spares(alloc)) {
                // System jobs stay for as long as it does, because it may need them.
                for alloc in left.iter().filter(|alloc| stays(alloc) && alloc.job.kind != JobType::System) {
                    match drain.spares(alloc) {
                        true => jobs.extend((alloc.job.kind == JobType::Service).then(|| alloc.job_key())),
                        false => drains.allocs.push(alloc.id),
                    }
                }
            } else if drain.forced(now_ns) {
                drains.allocs.extend(left.iter().filter(|alloc| stays(alloc)).map(|alloc| alloc.id));
                // A tool may turn the machine off once the drain is complete. A node that is away reports no end.
                let has_ended = left.is_empty() || node.is_unreachable();
                drains.nodes.extend((plugins.is_empty() && has_ended).then_some(node.id));
            } else if left.is_empty() {
                drains.nodes.push(node.id);
            } else if left.iter().all(|alloc| alloc.job.kind == JobType::System) {
                drains.allocs.extend(left.iter().filter(|alloc| stays(alloc)).map(|alloc| alloc.id));
            } else {
                let services = left.iter().filter(|alloc| alloc.job.kind == JobType::Service && stays(alloc));
                jobs.extend(services.map(|alloc| alloc.job_key()));
            }
        }
        jobs.extend(state.moving_allocs().map(|alloc| alloc.job_key()));
        for job in &jobs {
            if drains.allocs.len() + drains.moves.begin.len() > max {
                break;
            }
            let drained = of_service(state, job, now_ns, &mut drains.moves);
            drains.allocs.extend(drained.into_iter().filter(|id| !needed.contains(id)));
        }
        if drains.allocs.len() > max {
            // A drain may complete only together with all of the node's remaining allocations.
            drains.allocs.truncate(max);
            drains.nodes.retain(|node| state.allocs_of_node(*node).all(|alloc| !stays(alloc)));
        }
        drains
    }
}

/// Returns the allocations that leave draining nodes now, and adds the job's other steps.
fn of_service(state: &State, key: &JobKey, now_ns: i64, steps: &mut MoveSteps) -> Vec<AllocId> {
    // The scheduler stops the allocations of stopped jobs.
    let Some(job) = state.job(key).filter(|job| !job.stop) else {
        return Vec::new();
    };
    let allocs: Vec<&Allocation> = state.allocs_of_job(key).map(|alloc| &**alloc).collect();
    let known = steps.cancel.len();
    moves::settle(state, job, &allocs, now_ns, steps);
    let cancelled: BTreeSet<AllocId> = steps.cancel[known..].iter().copied().inserted();
    let is_drained = |alloc: &Allocation| state.is_on_draining_node(alloc);
    let is_due = |alloc: &Allocation| {
        is_drained(alloc) && protected::obstacle(state, job, alloc).is_none()
            || !cancelled.contains(&alloc.id) && moves::target(state, job, alloc) == moves::Target::Free
    };
    let places = Places::at(state, job, now_ns);
    let leaving = job.task_groups.iter().flat_map(|own| {
        group::leaving(state, job, own, (&allocs, places.of_group(&own.name)), &is_due, now_ns)
    });
    let (drained, asked): (Vec<_>, Vec<_>) =
        leaving.partition(|id| state.alloc(*id).is_some_and(|alloc| is_drained(alloc)));
    steps.begin.extend(asked);
    drained
}

/// True for a protected allocation that is marked to migrate, and that no evaluation is about to look at.
fn is_stuck(state: &State, alloc: &Allocation) -> bool {
    !alloc.terminal()
        && alloc.desired_transition.should_migrate()
        && alloc.is_protected()
        && alloc.client_status != model::ClientStatus::Unknown
        && state
            .evals_of_job(&alloc.job_key())
            .all(|eval| eval.status != model::EvalStatus::Pending || eval.wait_until_ns > 0)
}

/// True for an allocation that has not been asked to leave its node.
fn stays(alloc: &Allocation) -> bool {
    !alloc.terminal() && !alloc.desired_transition.should_migrate()
}
