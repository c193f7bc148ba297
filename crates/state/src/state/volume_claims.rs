//! Reads the claims that bind an allocation's name to a host volume of one node. A sticky volume has them, and so has one
//! that a protected group writes. See `docs/internals/data.md`.

use std::collections::BTreeSet;

use model::id::{JobKey, NodeId};
use model::node::VolumeClaim;
use model::{Allocation, EvalStatus, Job, Node, TaskGroup};
use sorting::Inserted;

use super::State;
use crate::Rule;

impl State {
    /// The claims that hold, each with its node. It reads every node.
    pub fn sticky_claims(&self) -> impl Iterator<Item = (&Node, &VolumeClaim)> {
        let all = self.nodes().flat_map(|node| node.volume_claims.iter().map(move |claim| (&**node, claim)));
        all.filter(|(_, claim)| self.claim_holds(claim))
    }

    /// True until the job that made a claim is purged or collected.
    pub fn claim_holds(&self, claim: &VolumeClaim) -> bool {
        self.job_of_claim(claim).is_some()
    }

    pub(crate) fn job_of_claim(&self, claim: &VolumeClaim) -> Option<&Job> {
        let job = self.job(&JobKey::new(&claim.namespace, &claim.job_id))?;
        (job.create_index == claim.job_create_index).then_some(job)
    }

    /// The claims of a job, or of one of its allocation names, each with its node.
    pub fn volume_claims(&self, job: &Job, alloc_name: Option<&str>) -> Vec<(&Node, &VolumeClaim)> {
        if self.nodes.claims.is_empty() {
            return Vec::new();
        }
        let (key, name) = (job.key(), alloc_name.unwrap_or("").to_owned());
        let first = (key.clone(), job.create_index, name, String::new(), NodeId::NIL);
        let own = self.nodes.claims.range(first..).take_while(|((owner, create_index, name, ..), _)| {
            (owner, *create_index) == (&key, job.create_index) && alloc_name.is_none_or(|asked| asked == name)
        });
        own.filter_map(|((.., node), claim)| Some((&**self.node(*node)?, &**claim))).collect()
    }

    /// The host volumes that pin the allocation with this index in a group of some version of a job. The current version
    /// counts too, so that an older allocation does not leave the data while it waits for the update that protects it.
    pub fn pinning_volumes(&self, job: &Job, group: &TaskGroup, index: u64) -> BTreeSet<String> {
        if group.volumes.is_empty() || !self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes) {
            return BTreeSet::new();
        }
        let current = self.job(&job.key()).and_then(|current| current.group(&group.name));
        let requests = current.into_iter().chain([group]).flat_map(TaskGroup::pinning_volumes);
        let pinning: BTreeSet<_> = requests.map(|request| request.source_of(index)).inserted();
        group.host_volumes(index).map(|(name, _)| name).filter(|name| pinning.contains(name)).inserted()
    }

    /// The claim that keeps an allocation's replacement on its node because the group is protected.
    pub fn pin_of(&self, alloc: &Allocation) -> Option<&VolumeClaim> {
        let volumes = self.pinning_volumes(&alloc.job, alloc.group()?, alloc.index()?);
        let mut claims = self.volume_claims(&alloc.job, Some(&alloc.name)).into_iter();
        claims
            .find(|(node, claim)| node.id == alloc.node_id && volumes.contains(&claim.volume))
            .map(|(_, claim)| claim)
    }

    /// True if the current version of the claim's job is protected and writes the volume.
    pub fn claim_pins(&self, claim: &VolumeClaim) -> bool {
        let mut requests = self.group_of_claim(claim).into_iter().flat_map(TaskGroup::pinning_volumes);
        self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes)
            && requests.any(|request| request.source_of(claim.index()) == claim.volume)
    }

    /// True if the current version of the claim's job would return to the volume.
    pub fn claim_binds(&self, claim: &VolumeClaim) -> bool {
        let mut volumes =
            self.group_of_claim(claim).into_iter().flat_map(|group| group.host_volumes(claim.index()));
        volumes.any(|(name, request)| request.sticky && name == claim.volume) || self.claim_pins(claim)
    }

    fn group_of_claim(&self, claim: &VolumeClaim) -> Option<&TaskGroup> {
        self.job_of_claim(claim)?.group(claim.group())
    }

    /// A volume that a job needs, and whose claim or definition would be forgotten with the node.
    pub fn awaited_volume<'a>(&self, node: &'a Node) -> Option<&'a str> {
        if let Some(claim) = node.volume_claims.iter().find(|claim| self.claim_binds(claim)) {
            return Some(&claim.volume);
        }
        // An agent that runs reports its volumes again.
        if node.dynamic_volumes.is_empty() || !node.is_unreachable() {
            return None;
        }
        let blocked = self.evals().filter(|eval| eval.status == EvalStatus::Blocked);
        let unreplaced =
            self.allocs_of_node(node.id).filter(|alloc| !alloc.terminal()).map(|alloc| alloc.job_key());
        let waiting: BTreeSet<_> = blocked.map(|eval| eval.job_key()).chain(unreplaced).inserted();
        let mut wanted = BTreeSet::new();
        for job in waiting.iter().filter_map(|key| self.job(key)).filter(|job| !job.stop) {
            let volumes = job.task_groups.iter().flat_map(|group| group.host_volumes(0));
            wanted
                .extend(volumes.map(|(_, request)| (job.namespace.as_str(), without_index(&request.source))));
        }
        let mut volumes = node.dynamic_volumes.values();
        let found =
            volumes.find(|volume| wanted.contains(&(volume.namespace.as_str(), without_index(&volume.name))));
        found.map(|volume| volume.name.as_str())
    }
}

fn without_index(volume: &str) -> &str {
    volume.split_once('[').map_or(volume, |(source, _)| source)
}
