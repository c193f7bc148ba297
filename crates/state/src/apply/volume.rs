//! Checks and claims dynamic host volumes for a plan, and deletes claims.

use std::collections::BTreeSet;

use model::id::{AllocId, JobKey, NodeId, Seed};
use model::node::VolumeClaim;
use model::plan::{Placement, Plan};
use model::{Allocation, JobStatus, Node};

use super::Tx;
use super::node_evals::is_active;
use crate::{Answer, Refusal, Rule};

impl Tx<'_> {
    /// True if another plan has taken a single-writer volume in the meantime.
    pub(super) fn volume_is_taken(
        &self,
        node: &Node,
        plan: &Plan,
        placements: &[&Placement],
        stopped: &BTreeSet<AllocId>,
    ) -> bool {
        if node.dynamic_volumes.is_empty() {
            return false;
        }
        let wanted = placements.iter().filter_map(|placement| {
            let group = self.state.job_of_placement(plan, placement)?.group(&placement.task_group)?;
            Some(group.host_volumes(placement.index))
        });
        node.contested_volume(
            &wanted.flatten().collect::<Vec<_>>(),
            self.state.held_volumes(node.id, stopped),
        )
        .is_some()
    }

    /// Records a new allocation's sticky volume claims on its node. System jobs need none, because they never move.
    pub(super) fn claim_volumes(&mut self, alloc: &Allocation, sticky: impl Iterator<Item = String>) {
        for volume in sticky.filter(|_| !alloc.job.kind.runs_on_every_node()) {
            let mut claim = VolumeClaim {
                namespace: alloc.namespace.clone(),
                job_id: alloc.job_id.clone(),
                job_create_index: alloc.job_create_index,
                alloc_name: alloc.name.clone(),
                volume,
                ..VolumeClaim::default()
            };
            let Some(node) = self.state.node(alloc.node_id) else { return };
            let is_claimed = node.volume_claims.iter().any(|other| {
                other.alloc_name == claim.alloc_name
                    && VolumeClaim { alloc_id: claim.alloc_id, create_index: 0, ..other.clone() } == claim
            });
            if node.dynamic_volumes.contains_key(&claim.volume) && !is_claimed {
                if self.has_rule(Rule::VolumeClaimsKnowTheirOrigin) {
                    (claim.alloc_id, claim.create_index) = (alloc.id, self.index);
                }
                let mut node = (**node).clone();
                node.volume_claims.retain(|claim| self.state.claim_holds(claim));
                node.volume_claims.push(claim);
                self.put_node(node);
            }
        }
    }

    /// An allocation that a restore takes over may have moved since the backup. The backup's claim would send its
    /// replacement back to the abandoned data.
    pub(super) fn drop_claims_elsewhere(&mut self, alloc: &Allocation, volumes: &[String]) {
        if volumes.is_empty() {
            return;
        }
        let is_outdated = |claim: &VolumeClaim| {
            (&claim.alloc_name, &claim.namespace, &claim.job_id)
                == (&alloc.name, &alloc.namespace, &alloc.job_id)
                && volumes.contains(&claim.volume)
        };
        let others = self.state.nodes().filter(|node| node.id != alloc.node_id);
        let holders = others.filter(|node| node.volume_claims.iter().any(is_outdated));
        for mut node in holders.map(|node| (**node).clone()).collect::<Vec<_>>() {
            node.volume_claims.retain(|claim| !is_outdated(claim));
            self.put_node(node);
        }
    }

    /// The job is evaluated, because a replacement may be waiting for the claim's node.
    pub(super) fn delete_volume_claim(
        &mut self,
        node_id: NodeId,
        id: &str,
        seed: Seed,
    ) -> Result<Answer, Refusal> {
        let mut node = (**self.state.node(node_id).ok_or(Refusal::UnknownVolumeClaim)?).clone();
        let at = node.volume_claims.iter().position(|claim| claim.id(node_id) == id);
        let claim = node.volume_claims.remove(at.ok_or(Refusal::UnknownVolumeClaim)?);
        // One command releases a protected allocation, however many volumes it writes.
        if self.state.claim_pins(&claim) {
            node.volume_claims.retain(|other| {
                (&other.namespace, &other.job_id, &other.alloc_name)
                    != (&claim.namespace, &claim.job_id, &claim.alloc_name)
            });
        }
        self.put_node(node);
        let key = JobKey::new(&claim.namespace, &claim.job_id);
        let job = self.state.job(&key).filter(|job| is_active(job) && job.status != JobStatus::Dead).cloned();
        self.evaluate_for_node(node_id, [(key, job)].into(), seed);
        Ok(Answer::Done)
    }
}
