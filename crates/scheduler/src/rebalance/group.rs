//! Finds the next move of one group: first those that mend a constraint, then the one that gains most.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{AllocatedResources, Allocation, Job, Node, NodeId, TaskGroup};
use sorting::{Inserted, SliceOrder};

use super::Move;
use super::board::Board;
use super::living::Living;
use super::site::{Buckets, Site};
use crate::feasible::distinct::{self, Scope};
use crate::feasible::{Checker, in_reach, target};
use crate::rank::affinity::Affinities;
use crate::rank::spread;
use crate::stack::fit;
use crate::stops::Reliance;

/// A smaller gain is an error of rounding.
const LEAST_GAIN: f64 = 1e-6;

pub(super) struct GroupBalance<'a> {
    group: &'a TaskGroup,
    checker: Checker<'a>,
    sites: BTreeMap<NodeId, Site<'a>>,
    spreads: Vec<Buckets>,
    limits: Vec<Buckets>,
    allocs: BTreeMap<NodeId, Vec<&'a Arc<Allocation>>>,
    /// The nodes from which no move was found.
    settled: BTreeSet<NodeId>,
}

/// A move, with the resources on its new node.
pub(super) type Step = (Move, AllocatedResources);

impl<'a> GroupBalance<'a> {
    /// `None` if the group has no preferences and all its allocations are where they may be.
    pub(super) fn new(
        board: &Board<'a>,
        job: &'a Job,
        group: &'a TaskGroup,
        living: &Living<'a>,
    ) -> Option<Self> {
        let (state, checker) = (board.state, Checker::new(job, group));
        let (goals, affinities) = (spread::goals(job, group), Affinities::of(job, group));
        let mut rules = distinct::properties(job, group);
        let hosts = distinct::hosts(job, group);
        rules.extend(hosts.map(|scope| distinct::Property {
            target: "${node.unique.id}",
            allowed: 1,
            scope,
        }));
        let against = |node: &Node| match in_reach(job, node) {
            true => checker.reason_against(node).map(|reason| format!("the constraint {reason}")),
            false => Some("the job's datacenters or node pool".to_owned()),
        };
        let occupied: BTreeSet<_> = living.of_group(group).iter().map(|alloc| alloc.node_id).inserted();
        let mut nodes = occupied.into_iter().filter_map(|id| state.node(id));
        if goals.is_empty()
            && affinities.is_empty()
            && rules.is_empty()
            && nodes.all(|node| against(node).is_none())
        {
            return None;
        }
        let mut spreads: Vec<_> =
            goals.iter().map(|goal| Buckets::new(format!("the spread over {}", goal.attribute))).collect();
        let mut limits: Vec<_> = rules
            .iter()
            .map(|rule| Buckets::new(format!("the constraint of a distinct {}", rule.target)))
            .collect();
        let mut site = |node: &'a Node| {
            let targets = goals.iter().zip(&mut spreads).map(|(goal, buckets)| {
                let value = target::resolve(goal.attribute, node)?;
                goal.target_of(&value).map(|(value, wanted)| buckets.number(value, wanted))
            });
            let values = rules.iter().zip(&mut limits).map(|(rule, buckets)| {
                Some(buckets.number(&target::resolve(rule.target, node)?, rule.allowed as f64))
            });
            let affinity = affinities.score(node).unwrap_or(0.0);
            Site {
                node,
                against: against(node),
                affinity,
                spreads: targets.collect(),
                limits: values.collect(),
            }
        };
        let sites: BTreeMap<_, _> = state.nodes().map(|node| (node.id, site(node))).inserted();
        let (allocs, settled) = Default::default();
        let mut balance = GroupBalance { group, checker, sites, spreads, limits, allocs, settled };
        let counts_others = rules.iter().any(|rule| rule.scope == Scope::Job);
        for &alloc in if counts_others { &living.all } else { living.of_group(group) } {
            let Some(site) = balance.sites.get(&board.node_of(alloc)) else { continue };
            if alloc.task_group == group.name {
                balance.allocs.entry(site.node.id).or_default().push(alloc);
                balance.count(board.node_of(alloc), 1.0);
                continue;
            }
            for (at, _) in rules.iter().enumerate().filter(|(_, rule)| rule.scope == Scope::Job) {
                balance.limits[at].add(site.limits[at], 1.0);
            }
        }
        Some(balance)
    }

    pub(super) fn next(&mut self, board: &Board<'_>) -> Option<Step> {
        loop {
            let open = self.allocs.keys().filter(|node| !self.settled.contains(node));
            let ranked = open
                .map(|node| &self.sites[node])
                .map(|site| ((self.broken(site).is_some(), self.burden(site)), site));
            let (_, from) =
                ranked.max_by(|(one, _), (other, _)| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)))?;
            if let Some(step) = self.best_from(board, from) {
                return Some(step);
            }
            self.settled.insert(from.node.id);
        }
    }

    pub(super) fn make(&mut self, board: &mut Board<'_>, (planned, resources): Step) {
        let from = board.node_of(&planned.alloc);
        let mut there = self.allocs.remove(&from).unwrap_or_default();
        let moved: Vec<_> = there.extract_if(.., |alloc| alloc.id == planned.alloc.id).collect();
        self.allocs.extend((!there.is_empty()).then_some((from, there)));
        self.allocs.entry(planned.to).or_default().extend(moved);
        self.count(from, -1.0);
        self.count(planned.to, 1.0);
        board.add(planned, resources);
    }

    pub(super) fn first_broken(&self) -> Option<&str> {
        self.allocs.keys().find_map(|node| self.broken(&self.sites[node]))
    }

    fn count(&mut self, node: NodeId, count: f64) {
        let site = &self.sites[&node];
        let all = self.spreads.iter_mut().zip(&site.spreads).chain(self.limits.iter_mut().zip(&site.limits));
        all.for_each(|(buckets, bucket)| buckets.add(*bucket, count));
    }

    /// The rule that an allocation on this node breaks.
    fn broken<'s>(&'s self, site: &'s Site<'_>) -> Option<&'s str> {
        let exceeded =
            self.limits.iter().zip(&site.limits).find(|(buckets, bucket)| buckets.excess(**bucket) > 0.0);
        site.against.as_deref().or(exceeded.map(|(buckets, _)| buckets.name.as_str()))
    }

    /// Higher for a node on which the group's preferences want an allocation less.
    fn burden(&self, site: &Site<'_>) -> f64 {
        self.spreads.iter().zip(&site.spreads).map(|(buckets, bucket)| buckets.excess(*bucket)).sum::<f64>()
            - site.affinity
    }

    fn best_from(&self, board: &Board<'_>, from: &Site<'_>) -> Option<Step> {
        let here = self.allocs.get(&from.node.id).filter(|_| !from.node.is_unreachable())?;
        let movable = here.iter().filter(|alloc| board.may_move(alloc));
        // Changing a planned move costs no further one.
        let alloc = movable.max_by_key(|alloc| {
            (alloc.node_id != from.node.id, Reverse(Reliance::on(board.state, alloc)), alloc.index())
        })?;
        let open = self.sites.values().filter(|to| to.node.id != from.node.id && self.admits(from, to));
        let mut targets: Vec<_> =
            open.filter_map(|to| Some((self.reason(from, to)?, self.burden(to), to))).collect();
        let crowd = |site: &Site<'_>| self.allocs.get(&site.node.id).map_or(0, Vec::len);
        targets.order_by(|one, other| one.1.total_cmp(&other.1).then(crowd(one.2).cmp(&crowd(other.2))));
        targets.into_iter().find_map(|((verb, rule), _, to)| {
            let resources = fit(self.group, self.checker.devices(), to.node, &board.used(to.node.id))?;
            Some((
                Move { alloc: Arc::clone(alloc), to: to.node.id, reason: format!("{verb} {rule}") },
                resources,
            ))
        })
    }

    fn admits(&self, from: &Site<'_>, to: &Site<'_>) -> bool {
        // A surging allocation still counts while its replacement is placed.
        let leaves_first = !self.group.asks_for_surge() || self.group.surge_obstacle().is_some();
        let has_room = |(at, buckets): (usize, &Buckets)| {
            let freed = leaves_first && from.limits[at] == to.limits[at];
            buckets.excess(to.limits[at]) < f64::from(u8::from(freed))
        };
        to.node.ready() && to.against.is_none() && self.limits.iter().enumerate().all(has_room)
    }

    /// What a move mends, or else the first preference that it betters if it worsens none.
    fn reason<'s>(&'s self, from: &'s Site<'_>, to: &Site<'_>) -> Option<(&'static str, &'s str)> {
        if let Some(rule) = self.broken(from) {
            return Some(("fixes", rule));
        }
        let gains = || {
            let spreads = self.spreads.iter().enumerate();
            let spreads = spreads
                .map(|(at, spread)| (spread.gain(from.spreads[at], to.spreads[at]), spread.name.as_str()));
            spreads.chain([(to.affinity - from.affinity, "the affinities")])
        };
        let (_, rule) = gains().find(|(gain, _)| *gain > LEAST_GAIN)?;
        gains().all(|(gain, _)| gain > -LEAST_GAIN).then_some(("improves", rule))
    }
}
