//! Lists the claims that bind members, and turns an operator's release of data into the operations that carry it out.

use model::id::{AllocId, JobKey, NodeId, Seed};
use model::job::Directory;
use model::node::VolumeClaim;
use model::{Job, Node};

use super::{Homes, Member, Tie};
use crate::{Operation, Rule, State};

impl State {
    /// The stored claims that hold, and those that stand for members' files. It reads every node and allocation.
    pub fn claims(&self) -> impl Iterator<Item = (NodeId, VolumeClaim)> {
        let stored = self.stored_claims().map(|(node, claim)| (node.id, claim.clone()));
        let bindings = self.jobs_with_files().flat_map(|job| {
            let mut own = self.homes(job).all();
            own.retain(|binding| binding.tie == Tie::Files);
            // Two groups can follow one that has left them a volume.
            own.dedup_by(|one, next| one.claim == next.claim);
            own
        });
        stored.chain(bindings.map(|binding| (binding.node_id, binding.claim)))
    }

    /// What deletes one of [`State::claims`], in order. Its members then go on without any of their files.
    pub fn release_of_claim(&self, node_id: NodeId, claim: &VolumeClaim, seed: Seed) -> Vec<Operation> {
        let (key, id) = (JobKey::new(&claim.namespace, &claim.job_id), claim.id(node_id));
        let mut files = Vec::new();
        if let Some(job) = self.job(&key) {
            let homes = self.homes(job);
            for member in homes.members() {
                let is_named = |bound: &VolumeClaim| bound.id(node_id) == id;
                // A forced drain overrules a stored claim, and the files then bind in its place.
                let is_its = member.group.name == claim.group() && member.index == claim.index();
                if is_its || homes.bindings(member).any(|binding| is_named(&binding.claim)) {
                    files.extend(homes.files_of(member, |_, _| true));
                }
            }
        }
        let mut operations = Vec::from_iter(giving_up(files));
        if claim.is_for_own_volume() && self.takeover().is_some() && self.has_rule(Rule::FilesBindMembers) {
            operations.push(Operation::EndDoubt { job: Some(key) });
        }
        if self.node(node_id).is_some_and(|node| node.volume_claims.contains(claim)) {
            operations.push(Operation::DeleteVolumeClaim { node_id, id, seed });
        }
        operations
    }

    /// What gives up the members' files on a node: those in one volume, or else all. `None` if there are none.
    pub fn release_of_files_on(&self, node: &Node, volume: Option<&str>) -> Option<Operation> {
        let is_lost = |home: NodeId, directory: &Directory| {
            let is_named = |volume| matches!(directory, Directory::Volume(name) if name == volume);
            home == node.id && volume.is_none_or(is_named)
        };
        let of_job = |job: &Job| {
            let homes = self.homes(job);
            Vec::from_iter(homes.members().into_iter().flat_map(|member| homes.files_of(member, is_lost)))
        };
        giving_up(self.jobs_with_files_on(node).flat_map(of_job).collect())
    }
}

impl Homes<'_> {
    /// The last writer of each chosen directory of the member, and the successors that wait for its files.
    fn files_of(
        &self,
        member: Member<'_>,
        is_chosen: impl Fn(NodeId, &Directory) -> bool,
    ) -> Vec<(AllocId, Directory)> {
        let mut found = Vec::new();
        for directory in member.group.written_directories(member.index) {
            let writer = self.last_writer(member, &directory).filter(|writer| writer.files.is_some());
            let Some(writer) = writer.filter(|writer| is_chosen(writer.node_id, &directory)) else {
                continue;
            };
            let waiting = self.state.allocs_of_job(&self.job.key()).filter(|alloc| {
                (&alloc.task_group, alloc.index()) == (&member.group.name, Some(member.index))
                    && alloc.occupies()
                    && alloc.id != writer.id
                    && alloc.expects_files_in(&directory)
            });
            found.extend(waiting.map(|alloc| alloc.id).chain([writer.id]).map(|id| (id, directory.clone())));
        }
        found
    }
}

fn giving_up(files: Vec<(AllocId, Directory)>) -> Option<Operation> {
    (!files.is_empty()).then_some(Operation::GiveUpFiles { files })
}
