//! Reads the claims that bind an allocation's name to a host volume of one node. A sticky volume has them, and so has one
//! that a protected group writes or that a job has brought. `apply` keeps them by these rules, and all else asks `homes.rs`.

use std::collections::BTreeSet;

use model::id::{JobKey, NodeId};
use model::injected_faults::{self, Bug};
use model::job::defaults::ALL_NODE_POOL;
use model::job::own_volumes::owner_of;
use model::node::VolumeClaim;
use model::{Allocation, EvalStatus, Job, Node, TaskGroup};
use sorting::Inserted;

use super::State;
use crate::Rule;
use crate::table::nodes::ClaimKey;

impl State {
    /// The claims that hold, each with its node. It reads every node.
    pub(crate) fn stored_claims(&self) -> impl Iterator<Item = (&Node, &VolumeClaim)> {
        let all = self.nodes().flat_map(|node| node.volume_claims.iter().map(move |claim| (&**node, claim)));
        all.filter(|(_, claim)| self.claim_holds(claim))
    }

    /// True until the job that made a claim is purged or collected, and beyond that for its own volume.
    pub(crate) fn claim_holds(&self, claim: &VolumeClaim) -> bool {
        claim.is_for_own_volume() || self.job_of_claim(claim).is_some()
    }

    /// Where a volume that a job brings is, or is being made. A node that returns may have an older one, which an
    /// operator had given up.
    pub fn own_volume_claim(&self, volume: &str) -> Option<(&Node, &VolumeClaim)> {
        let first = (owner_of(volume)?, 0, String::new(), volume.to_owned(), NodeId::NIL);
        let is_same = |key: &ClaimKey| (&key.0, key.1, &key.2, &key.3) == (&first.0, 0, &first.2, &first.3);
        let claims = self.nodes.claims.range(first.clone()..).take_while(|(key, _)| is_same(key));
        let ((.., node), claim) = claims.max_by_key(|(_, claim)| claim.own_since_ns)?;
        let is_forgotten = || self.job(&first.0).is_some_and(|job| job.create_index > claim.create_index);
        if injected_faults::is_active(Bug::PurgeForgetsOwnVolumes) && is_forgotten() {
            return None;
        }
        Some((&**self.node(*node)?, &**claim))
    }

    /// A node that may have volumes of the job which the restored backup lacks.
    pub(crate) fn node_with_unknown_volumes(&self, job: &Job) -> Option<&Node> {
        self.takeover()?;
        let is_in_pool =
            |node: &Node| [node.node_pool.as_str(), ALL_NODE_POOL].contains(&job.node_pool.as_str());
        self.nodes().map(|node| &**node).find(|node| node.owes_inventory && is_in_pool(node))
    }

    /// False while a new volume of the job could take the place of one that the servers have forgotten.
    pub(crate) fn may_make_own_volumes(&self, job: &Job) -> bool {
        !self.awaits_nodes() && self.node_with_unknown_volumes(job).is_none()
    }

    pub(crate) fn job_of_claim(&self, claim: &VolumeClaim) -> Option<&Job> {
        let job = self.job(&JobKey::new(&claim.namespace, &claim.job_id))?;
        (job.create_index == claim.job_create_index).then_some(job)
    }

    /// The claims of a job, or of one of its allocation names, each with its node.
    pub(crate) fn volume_claims(&self, job: &Job, alloc_name: Option<&str>) -> Vec<(&Node, &VolumeClaim)> {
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
    pub(crate) fn pinning_volumes(&self, job: &Job, group: &TaskGroup, index: u64) -> BTreeSet<String> {
        if group.volumes.is_empty() || !self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes) {
            return BTreeSet::new();
        }
        let current = self.job(&job.key()).and_then(|current| current.group(&group.name));
        let requests = current.into_iter().chain([group]).flat_map(TaskGroup::pinning_volumes);
        let pinning: BTreeSet<_> = requests.map(|request| request.source_of(index)).inserted();
        group.host_volumes(index).map(|(name, _)| name).filter(|name| pinning.contains(name)).inserted()
    }

    /// The claim that keeps an allocation's replacement on its node, because the group is protected or brings a volume.
    pub(crate) fn pin_of(&self, alloc: &Allocation) -> Option<&VolumeClaim> {
        let mut own =
            alloc.group()?.own_volumes(alloc.index()?).filter_map(|name| self.own_volume_claim(&name));
        if let Some((_, claim)) = own.find(|(node, _)| node.id == alloc.node_id) {
            return Some(claim);
        }
        let volumes = self.pinning_volumes(&alloc.job, alloc.group()?, alloc.index()?);
        let mut claims = self.volume_claims(&alloc.job, Some(&alloc.name)).into_iter();
        claims
            .find(|(node, claim)| node.id == alloc.node_id && volumes.contains(&claim.volume))
            .map(|(_, claim)| claim)
    }

    /// True if the current version of the claim's job is protected and writes the volume.
    pub(crate) fn claim_pins(&self, claim: &VolumeClaim) -> bool {
        let mut requests = self.group_of_claim(claim).into_iter().flat_map(TaskGroup::pinning_volumes);
        self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes)
            && requests.any(|request| request.source_of(claim.index()) == claim.volume)
    }

    /// True if the current version of the claim's job would return to the volume.
    pub(crate) fn claim_binds(&self, claim: &VolumeClaim) -> bool {
        let mut volumes =
            self.group_of_claim(claim).into_iter().flat_map(|group| group.host_volumes(claim.index()));
        claim.is_for_own_volume()
            || volumes.any(|(name, request)| request.sticky && name == claim.volume)
            || self.claim_pins(claim)
    }

    fn group_of_claim(&self, claim: &VolumeClaim) -> Option<&TaskGroup> {
        self.job_of_claim(claim)?.group(claim.group())
    }

    /// A volume that a job needs, and whose claim or definition would be forgotten with the node.
    pub(super) fn awaited_volume<'a>(&self, node: &'a Node) -> Option<&'a str> {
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
