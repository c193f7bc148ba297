//! Drains nodes: decides which allocations migrate now and which drains are complete.
//!
//! Services migrate at the pace of their `migrate` block, counted across the cluster. Batch and sysbatch work may run until
//! the deadline, and system jobs stop last. At the deadline everything that remains is stopped. CSI
//! plugins wait for the allocations with volumes, also then. A protected group has no deadline, and moves only if it
//! finds room. The moves of a rebalancing and the turns of rolling restarts are decided here too, because all share the
//! budget of `scheduler::stops`.

mod moves;
mod plugins;

use std::collections::{BTreeMap, BTreeSet};

use model::id::{AllocId, JobKey, NodeId};
use model::{Allocation, DrainStrategy, JobType, Node};
use scheduler::protected;
use scheduler::stops::{self, stays};
use sorting::Inserted;
use state::{MoveSteps, State};

use crate::leader::Now;

/// The drain progress for the leader to write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Drains {
    /// Allocations to migrate now.
    pub allocs: Vec<AllocId>,
    /// Nodes whose drain is over.
    pub nodes: Vec<NodeId>,
    /// The steps of surges, of a rebalancing and of rolling restarts.
    pub moves: MoveSteps,
}

/// The nodes that are being drained.
#[derive(Debug, Default)]
pub struct Drainer {
    nodes: BTreeSet<NodeId>,
    clocks: BTreeMap<NodeId, DrainClock>,
}

/// Keeps a jump of the wall clock from ending a drain early.
#[derive(Debug, Clone, Copy)]
struct DrainClock {
    /// A new deadline was computed from the present time, so it gets a new clock.
    deadline_ns: i64,
    /// The wall time at monotonic time 0, when this leader first saw that deadline.
    origin_ns: i64,
    jumped_ns: i64,
}

impl Drainer {
    /// Loads all active drains from the state.
    pub fn new(state: &State) -> Self {
        let nodes = state.nodes().filter(|node| node.drain.is_some()).map(|node| node.id).inserted();
        Drainer { nodes, clocks: BTreeMap::new() }
    }

    /// Compares both clocks. Call it before each decision.
    pub fn note_time(&mut self, state: &State, now: Now) {
        let origin_ns = now.wall_ns.saturating_sub(now.ticks_ns);
        self.clocks.retain(|node, _| self.nodes.contains(node));
        for node in self.nodes.iter().filter_map(|id| state.node(*id)) {
            let deadline_ns = node.drain.as_ref().map_or(0, |drain| drain.force_deadline_ns);
            let known = self.clocks.get(&node.id).filter(|clock| clock.deadline_ns == deadline_ns);
            let first_ns = known.map_or(origin_ns, |clock| clock.origin_ns);
            let jumped_ns = origin_ns.saturating_sub(first_ns).max(0);
            self.clocks.insert(node.id, DrainClock { deadline_ns, origin_ns: first_ns, jumped_ns });
        }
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
            let now_ns = now_ns - self.clocks.get(&node.id).map_or(0, |clock| clock.jumped_ns);
            let mut left: Vec<&Allocation> = state.left_on(node).collect();
            let plugins = plugins::take_needed(state, &mut left, drain, now_ns);
            needed.extend(plugins.iter().map(|alloc| alloc.id));
            // It was marked while it was spared, has found no room after all, and needs an evaluation to stop.
            drains
                .allocs
                .extend(left.iter().filter(|alloc| is_stuck(state, drain, alloc)).map(|alloc| alloc.id));
            if drain.forced(now_ns) && left.iter().any(|alloc| state.drain_spares(drain, alloc)) {
                // System jobs stay for as long as it does, because it may need them.
                for alloc in left.iter().filter(|alloc| stays(alloc) && alloc.job.kind != JobType::System) {
                    match state.drain_spares(drain, alloc) {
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
        jobs.extend(state.jobs_with_open_rounds().cloned());
        // Each job asks this for all its allocations, and a search of the state's nodes costs several times as much.
        let is_draining = |id: &NodeId| state.node(*id).is_some_and(|node| node.drain.is_some());
        let draining = Vec::from_iter(self.nodes.iter().copied().filter(is_draining));
        for job in &jobs {
            if drains.allocs.len() + drains.moves.begin.len() + drains.moves.restart.len() > max {
                break;
            }
            let drained = of_job(state, &draining, job, now_ns, &mut drains.moves);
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

/// Returns the allocations that leave draining nodes now, and adds the job's other steps. `draining` is sorted.
fn of_job(
    state: &State,
    draining: &[NodeId],
    key: &JobKey,
    now_ns: i64,
    steps: &mut MoveSteps,
) -> Vec<AllocId> {
    // The scheduler stops the allocations of stopped jobs.
    let Some(job) = state.job(key).filter(|job| !job.stop) else {
        return Vec::new();
    };
    let allocs = Vec::from_iter(state.allocs_of_job(key));
    let known = steps.cancel.len();
    moves::settle(state, job, &allocs, now_ns, steps);
    let cancelled: BTreeSet<AllocId> = steps.cancel[known..].iter().copied().inserted();
    let is_drained = |alloc: &Allocation| draining.binary_search(&alloc.node_id).is_ok();
    let is_due = |alloc: &Allocation| {
        is_drained(alloc) && protected::obstacle(state, job, alloc).is_none()
            || !cancelled.contains(&alloc.id) && moves::target(state, job, alloc) == moves::Target::Free
    };
    let next = stops::next_stops(state, job, &allocs, &is_due, now_ns);
    steps.finish.extend(next.without_surge);
    steps.restart.extend(next.restarts);
    let (drained, asked): (Vec<_>, Vec<_>) = next.moves.into_iter().partition(|alloc| is_drained(alloc));
    steps.begin.extend(asked.iter().map(|alloc| alloc.id));
    drained.iter().map(|alloc| alloc.id).collect()
}

/// True for a protected allocation that is marked to migrate, that this drain does not spare, and that no evaluation is
/// about to look at.
fn is_stuck(state: &State, drain: &DrainStrategy, alloc: &Allocation) -> bool {
    !alloc.terminal()
        && alloc.desired_transition.should_migrate()
        && drain.unprotects(&alloc.job_key())
        && state.is_protected(alloc)
        && alloc.client_status != model::ClientStatus::Unknown
        && state
            .evals_of_job(&alloc.job_key())
            .all(|eval| eval.status != model::EvalStatus::Pending || eval.wait_until_ns > 0)
}
