//! The nodes that are feasible for one task group, kept up to date as its allocations are placed.
//!
//! A node is *listed* as a candidate when a search needs it, or at once if most will be needed. Throughout the stack, `at`
//! is an index into these candidates.

use model::id::NodeId;
use model::resources::Assigned;
use model::resources::fit::{Dimension, ResourceAmount};
use model::resources::used::Used;
use model::{AllocMetric, Node, TaskGroup};
use state::table::capacity::{BLOCK_NODES_MAX, Slot};

use super::attribute_groups::AttributeGroups;
use super::candidates::{Candidate, Candidates, Traits, find_class};
use super::cluster_view::ClusterView;
use super::metric::count_filtered;
use super::request::GroupRequest;
use super::tie_break::TieBreak;
use super::unlisted::Unlisted;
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
    candidates: Candidates,
    unlisted: Unlisted,
    tie_break: TieBreak,
    metric: AllocMetric,
    port_seed: u64,
}

impl<'a> FeasibleNodes<'a> {
    /// With `lists_all`, every feasible node becomes a candidate at once. That changes the cost of the searches, and not
    /// their results.
    pub(super) fn new(cluster: &ClusterView<'a>, group: &'a TaskGroup, lists_all: bool) -> Self {
        let limits_allocs = cluster.classes().iter().any(|class| class.node.max_allocs > 0);
        let request = GroupRequest::of(group, cluster.settings().oversubscribed, limits_allocs);
        let uniform_need = (!request.depends_on_node()).then(|| request.need_on(None));
        let node_count = cluster.node_count();
        let mut nodes = FeasibleNodes {
            group,
            unlisted: Unlisted::new(request.need_on(None)),
            tie_break: TieBreak::new(cluster.seed(), node_count),
            checker: Checker::for_placing(cluster.state(), cluster.job(), group),
            request,
            attribute_groups: AttributeGroups::of(cluster.job(), group),
            has_affinities: false,
            distinct_hosts: distinct::hosts(cluster.job(), group),
            class_reasons: Vec::new(),
            candidates: Candidates::new(if lists_all { node_count } else { 0 }, uniform_need),
            metric: cluster.base_metric(),
            port_seed: cluster.seed().0.as_u64_pair().0,
        };
        nodes.add_classes(cluster, lists_all);
        for (&id, used) in cluster.changed() {
            if let Some(at) = nodes.find(cluster, id) {
                let candidate = &mut nodes.candidates[at];
                candidate.free = candidate.room.minus(used.room);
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

    pub(super) fn candidates(&self) -> &Candidates {
        &self.candidates
    }

    pub(super) fn unlisted(&self) -> &Unlisted {
        &self.unlisted
    }

    pub(super) fn tie_break(&self) -> TieBreak {
        self.tie_break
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

    /// The index of a feasible node, which is listed if it was not.
    pub(super) fn find(&mut self, cluster: &ClusterView<'_>, node: NodeId) -> Option<usize> {
        self.find_node(cluster, cluster.state().node(node)?)
    }

    pub(super) fn find_node(&mut self, cluster: &ClusterView<'_>, node: &Node) -> Option<usize> {
        let class = find_class(cluster.classes(), node)?;
        self.candidates.find(class, node.id).or_else(|| {
            let traits = self.unlisted.traits_of(class)?;
            self.list(node.id, *cluster.classes()[class].members.slot(node.id)?, traits);
            Some(self.candidates.len() - 1)
        })
    }

    /// Lists the nodes of the block with this number.
    pub(super) fn list_block(&mut self, number: usize) {
        if let Some((block, traits)) = self.unlisted.take(number) {
            block.nodes.iter().for_each(|(id, slot)| self.list(*id, *slot, traits));
        }
    }

    pub(super) fn list_all(&mut self) {
        (0..self.unlisted.block_count()).for_each(|number| self.list_block(number));
    }

    fn list(&mut self, id: NodeId, slot: Slot, traits: Traits) {
        if self.candidates.add(Candidate::new(id, slot, traits, self.tie_break.of(id))) {
            self.unlisted.forget(traits.class, slot);
        }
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
        candidate.free = candidate.room.minus(used);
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
    fn add_classes(&mut self, cluster: &ClusterView<'a>, lists_all: bool) {
        let (affinities, tie_break) = (Affinities::of(cluster.job(), self.group), self.tie_break);
        let traits = |groups: &mut AttributeGroups<'a>, class: usize, node: &Node| Traits {
            class,
            attribute_group: groups.of_node(node),
            affinity: affinities.score(node).unwrap_or(0.0),
        };
        self.has_affinities = !affinities.is_empty();
        let escapes = self.checker.escapes_class();
        let per_node = self.request.depends_on_node()
            || self.checker.devices().has_affinities()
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
                    let traits = traits(&mut self.attribute_groups, index, node);
                    found.push(Candidate::new(id, *slot, traits, tie_break.of(id)));
                }
                self.candidates.extend(index, found.into_iter());
            } else {
                let traits = traits(&mut self.attribute_groups, index, class.node);
                if lists_all || class.members.len() <= BLOCK_NODES_MAX {
                    let candidate =
                        |(id, slot): (_, &Slot)| Candidate::new(id, *slot, traits, tie_break.of(id));
                    self.candidates.extend(index, class.members.nodes().map(candidate));
                } else {
                    self.unlisted.add(class.members, traits);
                }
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
            if let Some(at) = self.find_node(cluster, node) {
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
