//! Finds the nodes on which evicting lower-priority allocations would free enough capacity, and ranks them.

use model::ingress::{self, PROXY_JOB};
use model::injected_faults::{self, Bug};
use model::resources::fit::ResourceAmount;
use model::resources::used::Used;
use model::{Allocation, Job};
use sorting::SliceOrder;

use super::cluster_view::ClusterView;
use super::feasible_nodes::FeasibleNodes;
use super::score::Scorer;
use crate::rank::{binpack, preempt};

/// The candidates on which preemption is possible, sorted with the best last.
pub(super) struct PreemptionQueue(Vec<Entry>);

struct Entry {
    score: f64,
    tie_break: u64,
    at: usize,
}

impl PreemptionQueue {
    pub(super) fn new<'a>(cluster: &ClusterView<'a>, nodes: &mut FeasibleNodes<'a>) -> Self {
        nodes.list_all();
        let entries = nodes.candidates().iter().enumerate().filter_map(|(at, _)| entry(cluster, nodes, at));
        let mut queue = PreemptionQueue(entries.collect());
        queue.sort();
        queue
    }

    pub(super) fn pop(&mut self) -> Option<usize> {
        self.0.pop().map(|entry| entry.at)
    }

    /// Queues a candidate again after a placement, if it still has enough to preempt.
    pub(super) fn requeue<'a>(&mut self, cluster: &ClusterView<'a>, nodes: &FeasibleNodes<'a>, at: usize) {
        if let Some(entry) = entry(cluster, nodes, at) {
            self.0.push(entry);
            self.sort();
        }
    }

    fn sort(&mut self) {
        self.0.order_by(|a, b| a.score.total_cmp(&b.score).then(a.tie_break.cmp(&b.tie_break)));
    }
}

/// The allocations to evict from a candidate; `None` if preemption cannot help there.
pub(super) fn victims<'a>(
    cluster: &ClusterView<'a>,
    nodes: &FeasibleNodes<'a>,
    at: usize,
) -> Option<Vec<&'a Allocation>> {
    if nodes.excluded_by_siblings(at) {
        return None;
    }
    let node = cluster.state().node(nodes.candidates()[at].id)?;
    let own_job = cluster.job().key();
    let may_evict = |alloc: &&Allocation| {
        !alloc.terminal()
            && !cluster.is_removed(alloc.id)
            && alloc.job_key() != own_job
            && (cluster.settings().preempts_others || alloc.namespace == cluster.job().namespace)
            && outranks(cluster.job(), alloc)
            && (!cluster.state().is_protected(alloc) || injected_faults::is_active(Bug::ProtectedEvicted))
    };
    let evictable: Vec<&Allocation> =
        cluster.state().allocs_of_node(node.id).map(|alloc| &**alloc).filter(may_evict).collect();
    if evictable.is_empty() {
        return None;
    }
    let (capacity, ask) = (ResourceAmount::of_node(node), nodes.candidates().ask(at));
    let missing = |used: &Used| ask.minus(capacity.minus(used.room));
    let fits = |used: &Used| nodes.assign(at, node, used).is_ok();
    preempt::choose(&evictable, &cluster.used(node.id), missing, fits)
}

/// Every team chooses its own priorities, and the ingress serves all of them. So nothing evicts the ingress, and its proxy
/// takes back the room of whatever was placed after it was set up.
fn outranks(job: &Job, alloc: &Allocation) -> bool {
    let is_ingress = alloc.job.namespace == ingress::NAMESPACE && alloc.job.id == PROXY_JOB;
    !is_ingress
        && (alloc.job.priority + preempt::PRIORITY_GAP <= job.priority
            || ingress::is_proxy(job) && alloc.create_index > job.create_index)
}

/// Scores a candidate as if its victims were already evicted.
fn entry<'a>(cluster: &ClusterView<'a>, nodes: &FeasibleNodes<'a>, at: usize) -> Option<Entry> {
    let victims = victims(cluster, nodes, at)?;
    let candidate = &nodes.candidates()[at];
    let freed = victims
        .iter()
        .fold(ResourceAmount::default(), |sum, alloc| sum.plus(ResourceAmount::of_alloc(&alloc.resources)));
    let before = candidate.free.minus(nodes.candidates().ask(at));
    let fit = |free| binpack::score(cluster.settings().algorithm, candidate.room, free);
    let mut local = Scorer::new(cluster, nodes).local(at);
    local.sum += fit(before.plus(freed)) - fit(before);
    let spread = nodes.attribute_groups().spread_score(candidate.attribute_group());
    let score = local.mean_with(&[spread, preempt::score(&victims)]);
    Some(Entry { score, tie_break: candidate.tie_break, at })
}
