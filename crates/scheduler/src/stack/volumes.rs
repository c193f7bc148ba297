//! Placements whose nodes differ from allocation to allocation: volumes that are `per_alloc`, `sticky`, or for one writer.
//! Each looks at every node that has such a volume.

use std::collections::BTreeMap;

use model::alloc::alloc_name;
use model::{Node, TaskGroup};

use super::metric::{add_wanted, count_exhausted, count_filtered};
use super::work::Work;
use super::{Choice, Refused, Stack, Wish};
use crate::feasible::volume::MISSING_HOST_VOLUMES;

/// The node of each claim, by the names of allocation and volume.
pub(super) type Claims<'a> = BTreeMap<(&'a str, &'a str), &'a Node>;

impl<'a> Stack<'a> {
    /// The job's claims; `None` for a group whose allocations all fit the same nodes.
    pub(super) fn claims(&self, group: &TaskGroup) -> Option<Claims<'a>> {
        let dynamic =
            |name: &str| self.stocks.iter().any(|stock| stock.node.dynamic_volumes.contains_key(name));
        if !group.host_volumes(0).any(|(name, request)| request.per_alloc || request.sticky || dynamic(&name))
        {
            return None;
        }
        let all =
            self.state.nodes().flat_map(|node| node.volume_claims.iter().map(move |claim| (claim, &**node)));
        let own = all.filter(|(claim, _)| claim.job_create_index == self.job.create_index);
        Some(own.map(|(claim, node)| ((&*claim.alloc_name, &*claim.volume), node)).collect())
    }

    /// Why the allocation with that index cannot have its volumes on a node.
    pub(super) fn reason_against_volumes(&self, work: &Work<'a>, node: &Node, index: u64) -> Option<String> {
        let claims = work.claims.as_ref()?;
        let wanted: Vec<_> = work.group.host_volumes(index).collect();
        for (name, request) in &wanted {
            if !node.offers_volume(&self.job.namespace, name, request) {
                return Some(MISSING_HOST_VOLUMES.to_owned());
            }
            let alloc = alloc_name(&self.job.id, &work.group.name, index);
            if let Some(home) =
                claims.get(&(&*alloc, &**name)).filter(|home| request.sticky && home.id != node.id)
            {
                return Some(format!("sticky host volume {name} is on node {}", home.name));
            }
        }
        let mounted = self.mounted.get(&node.id).into_iter().flatten().cloned();
        let contested =
            node.contested_volume(&wanted, self.state.held_volumes(node.id, &self.gone).chain(mounted))?;
        Some(format!("host volume {contested} has its one writer"))
    }

    /// The best of the nodes that have this allocation's volumes.
    pub(super) fn select_by_volumes(&mut self, work: &mut Work<'a>, wish: &Wish) -> Result<Choice, Refused> {
        let mut metric = work.metric.clone();
        let (mut fitting, mut full) = (Vec::new(), Vec::new());
        for (at, candidate) in work.field.candidates.iter().enumerate() {
            let Some(node) = self.state.node(candidate.id) else { continue };
            if let Some(reason) =
                work.reason_shut(at).or_else(|| self.reason_against_volumes(work, node, wish.index))
            {
                count_filtered(&mut metric, node, reason, 1);
                continue;
            }
            match self.grant(work, node, &self.used(node.id), candidate.lot) {
                Ok(given) => fitting.push((
                    wish.prefer == Some(node.id),
                    self.explained(work, at, &wish.avoid),
                    at,
                    given,
                )),
                Err(dimension) => {
                    count_exhausted(&mut metric, node, dimension.to_string(), 1);
                    full.push(at);
                }
            }
        }
        let best =
            fitting.into_iter().max_by(|a, b| a.0.cmp(&b.0).then(a.1.norm_score.total_cmp(&b.1.norm_score)));
        if let Some((_, score, at, given)) = best {
            if !work.placed_any {
                metric.scores = vec![score];
                work.placed = Some(metric);
            }
            return Ok(self.commit(work, at, given, &[]));
        }
        if let Some(choice) = full.iter().find_map(|at| self.preempt_on(work, *at)) {
            return Ok(choice);
        }
        let refused = if full.is_empty() { Refused::Filtered } else { Refused::Exhausted };
        let again = work.failed.is_some();
        let (metric, _) = work.failed.get_or_insert((metric, refused));
        metric.coalesced_failures += u64::from(again);
        add_wanted(metric, work.group);
        Err(refused)
    }
}
