//! Checks and claims dynamic host volumes for a plan.

use std::collections::BTreeSet;

use model::id::{AllocId, JobKey};
use model::node::VolumeClaim;
use model::plan::{Placement, Plan};
use model::{Allocation, JobType, Node};

use super::Tx;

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
        for volume in sticky.filter(|_| !matches!(alloc.job.kind, JobType::System | JobType::Sysbatch)) {
            let claim = VolumeClaim {
                namespace: alloc.namespace.clone(),
                job_id: alloc.job_id.clone(),
                job_create_index: alloc.job_create_index,
                alloc_name: alloc.name.clone(),
                volume,
            };
            let Some(node) = self.state.node(alloc.node_id) else { return };
            if node.dynamic_volumes.contains_key(&claim.volume) && !node.volume_claims.contains(&claim) {
                let mut node = (**node).clone();
                node.volume_claims.retain(|claim| self.state.claim_holds(claim));
                node.volume_claims.push(claim);
                self.put_node(node);
            }
        }
    }
}

impl crate::State {
    /// True until the job that made a claim is purged or collected.
    pub fn claim_holds(&self, claim: &VolumeClaim) -> bool {
        let job = self.job(&JobKey::new(&claim.namespace, &claim.job_id));
        job.is_some_and(|job| job.create_index == claim.job_create_index)
    }
}
