//! Checks and claims dynamic host volumes for a plan, and deletes claims.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::id::{AllocId, JobKey, NodeId, Seed};
use model::node::VolumeClaim;
use model::plan::{Placement, Plan};
use model::{Allocation, EvalStatus, Job, JobStatus, Node, Trigger};
use sorting::Inserted;

use super::Tx;
use super::node_evals::is_active;
use crate::{Answer, Refusal, Rule};

impl Tx<'_> {
    /// True if another plan has taken a single-writer volume in the meantime, or has given a job's own volume a node.
    pub(super) fn volume_is_taken(
        &self,
        node: &Node,
        plan: &Plan,
        placements: &[&Placement],
        stopped: &BTreeSet<AllocId>,
    ) -> bool {
        let mut wanted = Vec::new();
        for placement in placements {
            let Some(job) = self.state.job_of_placement(plan, placement) else { continue };
            let Some(group) = job.group(&placement.task_group) else { continue };
            let follows = |name: &String| {
                self.inheritance_of(placement).is_some_and(|own| own.own_caches.contains(name))
            };
            let is_elsewhere = |name: String| match self.state.own_volume_claim(&name) {
                Some((home, _)) => home.id != node.id && !follows(&name),
                None => !self.state.may_make_own_volumes(job),
            };
            if group.own_volumes(placement.index).any(is_elsewhere) {
                return true;
            }
            wanted.extend(group.host_volumes(placement.index));
        }
        !wanted.is_empty()
            && node.contested_volume(&wanted, self.state.held_volumes(node.id, stopped)).is_some()
    }

    /// Records that a new allocation's node is the home of the volumes that its job brings. The node then makes them.
    pub(super) fn claim_own_volumes(&mut self, alloc: &Allocation, names: impl Iterator<Item = String>) {
        let new = Vec::from_iter(names.filter(|name| self.state.own_volume_claim(name).is_none()));
        self.put_own_claims(alloc, &new, self.now_ns);
    }

    /// Lets a job's own volume that is only a cache be made anew on this node.
    pub(super) fn drop_own_claim_elsewhere(&mut self, node_id: NodeId, volume: &str) {
        while let Some((former, _)) =
            self.state.own_volume_claim(volume).filter(|(node, _)| node.id != node_id)
        {
            let mut former = former.clone();
            former.volume_claims.retain(|claim| claim.volume != volume);
            self.put_node(former);
        }
    }

    /// An allocation that is younger than a restored backup shows where its job's data has been since. An operator may
    /// have deleted the claim before the backup, or the job may have returned from the node that the backup names.
    pub(super) fn claim_own_volumes_again(&mut self, node: &Node, alloc: &Allocation) {
        let is_outdated = |name: &String| {
            self.state
                .own_volume_claim(name)
                .is_none_or(|(_, claim)| claim.own_since_ns < alloc.create_time_ns)
        };
        let brought =
            alloc.group().into_iter().flat_map(|group| group.own_volumes(alloc.index().unwrap_or(0)));
        let used = brought.filter(|name| node.dynamic_volumes.contains_key(name)).filter(is_outdated);
        self.put_own_claims(alloc, &Vec::from_iter(used), alloc.create_time_ns);
    }

    fn put_own_claims(&mut self, alloc: &Allocation, names: &[String], since_ns: i64) {
        let claims = names.iter().filter_map(|name| VolumeClaim::of_own_volume(name, since_ns));
        let claims = Vec::from_iter(claims.map(|claim| VolumeClaim {
            alloc_id: alloc.id,
            create_index: self.index,
            ..claim
        }));
        let Some(node) = self.state.node(alloc.node_id).filter(|_| !claims.is_empty()) else { return };
        let mut node = (**node).clone();
        for claim in claims {
            // Two labels may have one source.
            node.volume_claims.retain(|other| other.volume != claim.volume);
            node.volume_claims.push(claim);
        }
        self.put_node(node);
    }

    /// A node has reported after a restore, or is gone, so the jobs that have waited to bring their volumes try again.
    pub(super) fn evaluate_jobs_that_bring_volumes(&mut self) {
        let blocked = self.state.evals().filter(|eval| eval.status == EvalStatus::Blocked);
        let jobs = blocked.filter_map(|eval| self.state.job(&eval.job_key()));
        let due = jobs.filter(|job| job.brings_volumes() && self.state.may_make_own_volumes(job));
        for job in due.cloned().collect::<Vec<_>>() {
            self.evaluate(&job, Trigger::Reconnect);
        }
    }

    /// A node is gone with its claims, so the jobs that those have kept from other nodes try again.
    pub(in crate::apply) fn evaluate_jobs_that_awaited(&mut self, node: &Node) {
        if node.volume_claims.is_empty() || !self.has_rule(Rule::PurgesEndTheWaitForVolumes) {
            return;
        }
        let claims = node.volume_claims.iter();
        let claimants: BTreeSet<_> = claims.map(|claim| (&*claim.namespace, &*claim.job_id)).inserted();
        // An evaluation that is still under way may have seen the claims.
        let open: BTreeSet<JobKey> =
            self.state.evals().filter(|eval| !eval.terminal()).map(|eval| eval.job_key()).inserted();
        // Periodic and dispatched runs have their parent's volumes.
        let has_claim = |job: &&Arc<Job>| {
            [&*job.id, job.registered_id()].iter().any(|id| claimants.contains(&(&*job.namespace, id)))
        };
        let due = open.iter().filter_map(|key| self.state.job(key)).filter(has_claim);
        for job in Vec::from_iter(due.cloned()) {
            self.evaluate(&job, Trigger::NodeUpdate);
        }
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
                    && VolumeClaim {
                        alloc_id: claim.alloc_id,
                        create_index: 0,
                        is_tentative: false,
                        ..other.clone()
                    } == claim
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
        let key = JobKey::new(&claim.namespace, &claim.job_id);
        if let Some(job) = self.state.job(&key).filter(|_| claim.is_for_own_volume()) {
            let together = volumes_beside(job, &claim.volume);
            node.volume_claims.retain(|other| !together.contains(&other.volume));
        }
        self.put_node(node);
        let job = self.state.job(&key).filter(|job| is_active(job) && job.status != JobStatus::Dead).cloned();
        self.evaluate_for_node(node_id, [(key, job)].into(), seed);
        Ok(Answer::Done)
    }
}

/// The volumes that an allocation brings together with this one, which it cannot leave one at a time.
fn volumes_beside(job: &Job, volume: &str) -> Vec<String> {
    let index = model::alloc::index_in(volume).unwrap_or(0);
    let of_groups = job.task_groups.iter().map(|group| Vec::from_iter(group.own_volumes(index)));
    of_groups.filter(|names| names.iter().any(|name| name == volume)).flatten().collect()
}
