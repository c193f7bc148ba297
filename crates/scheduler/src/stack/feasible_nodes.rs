//! The nodes that are feasible for one task group, kept up to date as its allocations are placed.
//!
//! Throughout the stack, `at` is an index into these candidates.

use model::id::NodeId;
use model::resources::Assigned;
use model::resources::fit::{Dimension, ResourceAmount};
use model::resources::used::Used;
use model::{AllocMetric, Node, TaskGroup};

use super::attribute_groups::AttributeGroups;
use super::candidates::{Candidate, Candidates};
use super::cluster_view::ClusterView;
use super::metric::count_filtered;
use super::request::GroupRequest;
use crate::feasible::Checker;
use crate::feasible::distinct::{self, DISTINCT_HOSTS, Scope};
use crate::rank::affinity::Affinities;

pub(super) struct FeasibleNodes<'a> {
    group: &'a TaskGroup,
    checker: Checker<'a>,
    request: GroupRequest<'a>,
    attribute_groups: AttributeGroups<'a>,
    has_affinities: bool,
    distinct_hosts: Option<Scope>,
    class_reasons: Vec<Option<String>>,
    candidates: Candidates<'a>,
    metric: AllocMetric,
    port_seed: u64,
}

impl<'a> FeasibleNodes<'a> {
    pub(super) fn new(cluster: &ClusterView<'a>, group: &'a TaskGroup) -> Self {
        let limits_allocs = cluster.classes().iter().any(|class| class.node.max_allocs > 0);
        let request = GroupRequest::of(group, cluster.settings().oversubscribed, limits_allocs);
        let uniform_need = (!request.depends_on_node()).then(|| request.need_on(None));
        let node_count = cluster.classes().iter().map(|class| class.members.len()).sum();
        let mut nodes = FeasibleNodes {
            group,
            checker: Checker::new(cluster.job(), group),
            request,
            attribute_groups: AttributeGroups::of(cluster.job(), group),
            has_affinities: false,
            distinct_hosts: distinct::hosts(cluster.job(), group),
            class_reasons: Vec::new(),
            candidates: Candidates::new(node_count, uniform_need),
            metric: cluster.base_metric(),
            port_seed: cluster.seed().0.as_u64_pair().0,
        };
        nodes.add_candidates(cluster);
        for (&id, used) in cluster.changed() {
            if let Some(at) = nodes.find(cluster, id) {
                let candidate = &mut nodes.candidates[at];
                candidate.free = candidate.capacity().minus(used.room);
            }
        }
        nodes.count_siblings(cluster);
        nodes
    }

    pub(super) fn group(&self) -> &'a TaskGroup {
        self.group
    }

    pub(super) fn checker(&self) -> &Checker<'a> {
        &self.checker
    }

    pub(super) fn candidates(&self) -> &Candidates<'a> {
        &self.candidates
    }

    pub(super) fn attribute_groups(&self) -> &AttributeGroups<'a> {
        &self.attribute_groups
    }

    /// The counts of evaluated and filtered nodes.
    pub(super) fn metric(&self) -> AllocMetric {
        self.metric.clone()
    }

    pub(super) fn has_affinities(&self) -> bool {
        self.has_affinities
    }

    pub(super) fn has_distinct_hosts(&self) -> bool {
        self.distinct_hosts.is_some()
    }

    pub(super) fn find(&self, cluster: &ClusterView<'_>, node: NodeId) -> Option<usize> {
        self.candidates.find(cluster.classes(), cluster.state().node(node)?)
    }

    pub(super) fn reason_against_class(&self, class: usize) -> Option<&String> {
        self.class_reasons[class].as_ref()
    }

    /// True when `distinct_hosts` or `distinct_property` excludes the node.
    pub(super) fn excluded_by_siblings(&self, at: usize) -> bool {
        let (candidate, groups) = (&self.candidates[at], &self.attribute_groups);
        candidate.occupied || !groups.is_empty() && groups.excludes(candidate.attribute_group())
    }

    /// Why the job's other allocations exclude this node.
    pub(super) fn exclusion_reason(&self, at: usize) -> Option<String> {
        let (candidate, groups) = (&self.candidates[at], &self.attribute_groups);
        if candidate.occupied {
            return Some(DISTINCT_HOSTS.to_owned());
        }
        if groups.is_empty() { None } else { groups.reason_against(candidate.attribute_group()) }
    }

    /// True when free CPU, memory and disk do not guarantee that [`Self::assign`] succeeds.
    pub(super) fn needs_assignment(&self) -> bool {
        self.request.needs_assignment(self.checker.devices())
    }

    /// Assigns ports, cores and devices on a candidate with the given usage, or names the exhausted dimension.
    pub(super) fn assign(&self, at: usize, node: &Node, used: &Used) -> Result<Assigned, Dimension> {
        self.request.assign(
            node,
            used,
            self.checker.devices(),
            self.candidates[at].tie_break ^ self.port_seed,
        )
    }

    /// Like [`Self::assign`] with the current usage, but skips the node lookup when there is nothing to assign.
    pub(super) fn try_fit(&self, cluster: &ClusterView<'_>, at: usize) -> Option<Assigned> {
        if !self.candidates.has_capacity(at) {
            return None;
        }
        if !self.needs_assignment() {
            return Some(self.request.plain());
        }
        let node = cluster.state().node(self.candidates[at].id)?;
        self.assign(at, node, &cluster.used(node.id)).ok()
    }

    pub(super) fn mark_exhausted(&mut self, at: usize) {
        self.candidates[at].exhausted = true;
    }

    /// Records a placement that leaves the node with this usage. Returns whether another one may fit there.
    pub(super) fn place(&mut self, at: usize, used: ResourceAmount, preempted: bool) -> bool {
        let candidate = &mut self.candidates[at];
        candidate.free = candidate.capacity().minus(used);
        candidate.colocated += 1;
        candidate.occupied |= self.distinct_hosts.is_some();
        candidate.exhausted &= !preempted;
        candidate.stamp += 1;
        if !self.attribute_groups.is_empty() {
            self.attribute_groups.place(candidate.attribute_group());
        }
        !candidate.occupied && !candidate.exhausted && self.candidates.has_capacity(at)
    }

    /// Checks each class once. Single nodes are read only when a rule can differ within a class.
    fn add_candidates(&mut self, cluster: &ClusterView<'a>) {
        let (affinities, seed) = (Affinities::of(cluster.job(), self.group), cluster.seed());
        self.has_affinities = !affinities.is_empty();
        let escapes = self.checker.escapes_class();
        let per_node = self.request.depends_on_node()
            || affinities.escape_class()
            || self.attribute_groups.escape_class();
        for (index, class) in cluster.classes().iter().enumerate() {
            let nodes = class.members.len() as u64;
            self.metric.nodes_evaluated += nodes;
            let class_reason = self.checker.reason_against_class(class.node);
            if let Some(reason) = class_reason.clone() {
                count_filtered(&mut self.metric, class.node, reason, nodes);
            } else if escapes || per_node {
                let mut found = Vec::with_capacity(class.members.len());
                for (id, slot) in class.members.nodes() {
                    let Some(node) = cluster.state().node(id) else { continue };
                    if escapes && let Some(reason) = self.checker.reason_against(node) {
                        count_filtered(&mut self.metric, node, reason, 1);
                        continue;
                    }
                    self.candidates.ask_next(self.request.need_on(Some(node)));
                    let affinity = affinities.score(node).unwrap_or(0.0);
                    let membership = self.attribute_groups.membership(index, node);
                    found.push(Candidate::new(id, slot, membership, affinity, seed));
                }
                self.candidates.extend(index, found.into_iter());
            } else {
                let affinity = affinities.score(class.node).unwrap_or(0.0);
                let membership = self.attribute_groups.membership(index, class.node);
                let members = class.members.nodes();
                let found = members.map(|(id, slot)| Candidate::new(id, slot, membership, affinity, seed));
                self.candidates.extend(index, found);
            }
            self.class_reasons.push(class_reason);
        }
    }

    /// Counts the job's other allocations for anti-affinity, spreads and the distinct constraints.
    fn count_siblings(&mut self, cluster: &ClusterView<'a>) {
        let (all, name) = (cluster.siblings(), self.group.name.as_str());
        let all_count = self.distinct_hosts == Some(Scope::Job) || self.attribute_groups.span_the_job();
        let groups = if all_count { all.range::<&str, _>(..) } else { all.range::<&str, _>(name..=name) };
        for (same_group, node_id) in
            groups.flat_map(|(group, nodes)| nodes.iter().map(move |id| (*group == name, *id)))
        {
            let Some(node) = cluster.state().node(node_id) else { continue };
            if !self.attribute_groups.is_empty() {
                self.attribute_groups.count(node, same_group);
            }
            if let Some(at) = self.candidates.find(cluster.classes(), node) {
                let candidate = &mut self.candidates[at];
                candidate.colocated += u32::from(same_group);
                candidate.occupied |= match self.distinct_hosts {
                    Some(Scope::Job) => true,
                    Some(Scope::Group) => same_group,
                    None => false,
                };
            }
        }
    }
}
