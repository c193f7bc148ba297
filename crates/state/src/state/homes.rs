//! Says where a member's data is. Placement, drains, explanations and garbage collection ask nothing else.
//! See `docs/internals/data.md`.

mod doubt;
mod release;
mod retention;
mod writers;

use std::cell::OnceCell;

use model::alloc::{Leaving, alloc_name};
use model::id::{AllocId, NodeId};
use model::injected_faults::{self, Bug};
use model::job::{Directory, VolumeRequest};
use model::node::VolumeClaim;
use model::plan::Inheritance;
use model::{Allocation, ClientStatus, Job, Node, TaskGroup};

use super::State;
use crate::Rule;
pub use doubt::Doubt;
use writers::Writers;

/// One name of a group, as an allocation is sought for it.
#[derive(Debug, Clone, Copy)]
pub struct Member<'a> {
    pub group: &'a TaskGroup,
    pub index: u64,
    /// The allocation to replace, which has another index after a lower count. Nil for none.
    pub previous: AllocId,
    pub is_canary: bool,
}

impl<'a> Member<'a> {
    /// The member that would take the allocation's place, in this version of its group.
    pub fn after(alloc: &Allocation, group: &'a TaskGroup) -> Self {
        Member { group, index: alloc.index().unwrap_or(0), previous: alloc.id, is_canary: false }
    }

    /// The member of this index, whatever has become of its allocations.
    pub fn at(group: &'a TaskGroup, index: u64) -> Self {
        Member { group, index, previous: AllocId::NIL, is_canary: false }
    }
}

/// Where the data of one directory is.
#[derive(Debug, Clone)]
pub enum Home<'a> {
    At(Binding<'a>),
    /// No node has any, so each will do.
    Nowhere,
    /// It is a job's own volume, and a restore has left its node in doubt.
    Unknown(Doubt<'a>),
}

/// Why data binds a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tie {
    /// The job has brought the volume.
    Own,
    /// The volume block has `sticky`.
    Sticky,
    Protected,
    /// The member has written files there, and the job says nothing else about them.
    Files,
}

#[derive(Debug, Clone)]
pub struct Binding<'a> {
    pub directory: Directory,
    pub tie: Tie,
    /// The state may have lost this node, as after a reinstallation.
    pub node_id: NodeId,
    pub node_name: &'a str,
    /// Stored with the node, or made up for [`Tie::Files`]. Its deletion gives the data up.
    pub claim: VolumeClaim,
    /// The data is a disk that a replacement fetches.
    pub travels: bool,
}

impl Binding<'_> {
    /// True if the member would find its data on this node.
    pub fn allows(&self, node: &Node) -> bool {
        let has_files_too = || match &self.directory {
            Directory::Volume(name) => self.tie == Tie::Files && node.filled_volumes.contains(name),
            Directory::Disk => self.travels,
        };
        node.id == self.node_id || has_files_too()
    }

    /// The command that gives the data up, in backticks.
    pub fn release_command(&self) -> String {
        self.claim.release_command(self.node_id)
    }
}

/// The homes of one job's members. Keep it for several questions, because the first may read all the job's allocations.
pub struct Homes<'a> {
    state: &'a State,
    /// The version whose groups are asked about.
    job: &'a Job,
    writers: OnceCell<Writers<'a>>,
}

impl State {
    pub fn homes<'a>(&'a self, job: &'a Job) -> Homes<'a> {
        Homes { state: self, job, writers: OnceCell::new() }
    }
}

impl<'a> Homes<'a> {
    /// The home of each host volume that the member mounts, and of its disk if that is handed on.
    pub fn of(&self, member: Member<'_>) -> Vec<(Directory, Home<'a>)> {
        let Member { group, index, .. } = member;
        let mut homes = Vec::new();
        for (name, request) in group.host_volumes(index) {
            let directory = Directory::Volume(name.clone());
            let home = match request.create {
                true => self.of_own_volume(member, &name),
                false => {
                    self.by_claim(member, &name, request).or_else(|| self.by_files(member, &directory)).into()
                }
            };
            homes.push((directory, home));
        }
        if has_lasting_disk(group) {
            homes.push((Directory::Disk, self.by_files(member, &Directory::Disk).into()));
        }
        homes
    }

    /// Those of the member's homes that are known.
    pub fn bindings(&self, member: Member<'_>) -> impl Iterator<Item = Binding<'a>> + use<'a> {
        self.of(member).into_iter().filter_map(|(_, home)| match home {
            Home::At(binding) => Some(binding),
            Home::Nowhere | Home::Unknown(_) => None,
        })
    }

    /// True if the members of a group can differ in the nodes that their data allows.
    pub fn may_bind(&self, group: &TaskGroup) -> bool {
        group.host_volumes(0).any(|(_, request)| request.sticky || request.create)
            || !self.state.pinning_volumes(self.job, group, 0).is_empty()
            || self.kept_directories(group, 0).next().is_some() && self.writers().has_any_files()
    }

    /// True if each index of the group may have data of its own, so that a lower count has to stop the highest ones.
    pub fn go_by_index(&self, group: &TaskGroup) -> bool {
        self.kept_directories(group, 0).next().is_some()
            || !self.state.pinning_volumes(self.job, group, 0).is_empty()
    }

    /// The host volumes that the member may write only on their claims' node, because its group is protected.
    pub fn protected_volumes(&self, member: Member<'_>) -> std::collections::BTreeSet<String> {
        self.state.pinning_volumes(self.job, member.group, member.index)
    }

    /// What a placement of the member tells its allocation. `None` if there is nothing to tell.
    pub fn inheritance(&self, member: Member<'_>) -> Option<Box<Inheritance>> {
        let has_directories = !member.group.volumes.is_empty() || has_lasting_disk(member.group);
        if !has_directories
            || self.job.kind.runs_on_every_node()
            || !self.state.has_rule(Rule::FilesBindMembers)
        {
            return None;
        }
        let mut inheritance = Inheritance::default();
        for directory in self.kept_directories(member.group, member.index) {
            if self.last_writer(member, &directory).is_some_and(|writer| writer.has_files_in(&directory)) {
                inheritance.expected.insert(directory);
            } else {
                inheritance.assumed_empty.insert(directory);
            }
        }
        let own = member.group.own_volumes(member.index);
        inheritance.own_caches.extend(own.filter(|name| self.is_cached_volume(member, name)));
        (inheritance != Inheritance::default()).then(|| Box::new(inheritance))
    }

    /// The allocation that has to hand the member its disk, if `member.previous` would not.
    pub fn giver_of_disk(&self, member: Member<'_>) -> Option<&'a Allocation> {
        let binding = self.by_files(member, &Directory::Disk)?;
        let writer = self.state.alloc(binding.claim.alloc_id)?;
        let can_give = |alloc: &&Allocation| binding.travels || alloc.node_id == binding.node_id;
        let heirs = Vec::from_iter(writers::heirs_of(self.state, writer).take_while(can_give));
        let (holder, former_holders) = heirs.split_last()?;
        let previous_gives = self.state.alloc(member.previous).is_some_and(|previous| {
            let nearest = writers::nearest_before(self.state, previous.id);
            let leads_to_writer = nearest.is_some_and(|nearest| nearest.id == writer.id);
            // After a restore, the allocation to replace may have handed its disk on already.
            let has_handed_on = former_holders.iter().any(|former| former.id == previous.id);
            leads_to_writer && can_give(&&**previous) && !has_handed_on
        });
        (!previous_gives).then_some(holder)
    }

    /// True for an allocation that waits for a disk which is within reach, but not along its predecessors. A restore has
    /// lost the rows between them, or the writer's node has reported late.
    pub fn has_lost_its_giver(&self, alloc: &Allocation) -> bool {
        if self.state.takeover().is_none() || !alloc.expects_files_in(&Directory::Disk) || alloc.has_begun() {
            return false;
        }
        let Some(group) = alloc.group() else { return false };
        let reached = writers::nearest_before(self.state, alloc.previous_allocation).map(|own| own.id);
        let is_at_hand = |writer: &Allocation| {
            writer.client_status != ClientStatus::Unknown
                && self.state.node(writer.node_id).is_some_and(|node| !node.is_unreachable())
        };
        let binding = self.by_files(Member::after(alloc, group), &Directory::Disk);
        let writer = binding.and_then(|binding| self.state.alloc(binding.claim.alloc_id));
        writer.is_some_and(|writer| writer.id != alloc.id && Some(writer.id) != reached && is_at_hand(writer))
    }

    fn of_own_volume(&self, member: Member<'_>, name: &str) -> Home<'a> {
        let is_cache = self.is_cached_volume(member, name);
        match self.state.own_volume_claim(name) {
            Some(_) if is_cache => Home::Nowhere,
            Some((node, claim)) => Home::At(stored(node, claim, Tie::Own)),
            None => match self.state.doubt(self.job, name) {
                Some(doubt) if !(is_cache && doubt.can_be_ended()) => Home::Unknown(doubt),
                _ => Home::Nowhere,
            },
        }
    }

    fn by_claim(&self, member: Member<'_>, name: &str, request: &VolumeRequest) -> Option<Binding<'a>> {
        let (state, job, Member { group, index, .. }) = (self.state, self.job, member);
        let pinning = self.protected_volumes(member);
        let claimant = match state.alloc(member.previous) {
            _ if pinning.is_empty() => index,
            // A group may have more canaries than allocations.
            _ if member.is_canary => index % group.count.unsigned_abs().max(1),
            previous => previous.and_then(|previous| previous.index()).unwrap_or(index),
        };
        let claims = state.volume_claims(job, Some(&alloc_name(&job.id, &group.name, claimant)));
        claims.into_iter().filter(|(_, claim)| claim.volume == name).find_map(|(node, claim)| {
            let is_overruled = node.drain.as_ref().is_some_and(|drain| drain.unprotects(&job.key()))
                || injected_faults::is_active(Bug::ProtectedLeavesItsVolume);
            let tie = match () {
                () if node.keeps_sticky(name, request) => Tie::Sticky,
                () if pinning.contains(name) && !is_overruled => Tie::Protected,
                () => return None,
            };
            Some(stored(node, claim, tie))
        })
    }

    fn by_files(&self, member: Member<'_>, directory: &Directory) -> Option<Binding<'a>> {
        if !self.kept_directories(member.group, member.index).any(|kept| kept == *directory) {
            return None;
        }
        let writer = self.last_writer(member, directory).filter(|writer| writer.has_files_in(directory))?;
        let claim = VolumeClaim {
            namespace: writer.namespace.clone(),
            job_id: writer.job_id.clone(),
            job_create_index: writer.job_create_index,
            alloc_name: writer.name.clone(),
            volume: directory.name().to_owned(),
            alloc_id: writer.id,
            create_index: writer.create_index,
            ..VolumeClaim::default()
        };
        Some(Binding {
            directory: directory.clone(),
            tie: Tie::Files,
            node_id: writer.node_id,
            node_name: &writer.node_name,
            claim,
            travels: *directory == Directory::Disk && member.group.ephemeral_disk.migrate,
        })
    }

    /// The allocation whose files count, if it has any.
    fn last_writer(&self, member: Member<'_>, directory: &Directory) -> Option<&'a Allocation> {
        let bug = if *directory == Directory::Disk {
            Bug::StickyDiskFilesIgnored
        } else {
            Bug::HostVolumeFilesIgnored
        };
        if injected_faults::is_active(bug) {
            return None;
        }
        let begun = writers::nearest_before(self.state, member.previous).filter(|_| !member.is_canary);
        let index = begun.and_then(Allocation::index).unwrap_or(member.index);
        let waiting = self.writers().waiting(&member.group.name, index);
        // Only a further attempt at the same work needs the files of batch work.
        let goes_on = |writer: &Allocation| match member.previous.is_nil() {
            _ if writer.leaving() == Some(Leaving::Finished) => false,
            true => waiting.is_some() || writers::is_continued(self.state, self.job, writer),
            false => waiting.is_some() || begun.is_some(),
        };
        let writer = self.writers().last(&member.group.name, index, directory);
        let writer = writer.filter(|writer| !self.job.kind.runs_to_completion() || goes_on(writer));
        // A restore can lose the writer of the files that an allocation waits for. The waiting one then stands for them,
        // so that every such wait has a claim to delete.
        writer.into_iter().chain(waiting).find(|alloc| alloc.has_files_in(directory)).or(writer)
    }

    /// The job's newest version has a say too, so that `cache` also ends the wait of a member in an older one.
    fn kept_directories(&self, group: &TaskGroup, index: u64) -> impl Iterator<Item = Directory> {
        let kept = group.kept_directories(index).filter(|_| !self.job.kind.runs_on_every_node());
        kept.filter(move |directory| {
            let newest = self.newest().group(&group.name);
            !newest.is_some_and(|newest| is_cache(newest, index, directory))
        })
    }

    fn is_cached_volume(&self, member: Member<'_>, name: &str) -> bool {
        self.state.has_rule(Rule::FilesBindMembers)
            && is_cache(member.group, member.index, &Directory::Volume(name.to_owned()))
    }

    fn newest(&self) -> &'a Job {
        self.state.job(&self.job.key()).map_or(self.job, |newest| newest)
    }

    fn writers(&self) -> &Writers<'a> {
        self.writers.get_or_init(|| Writers::of(self.state, self.newest()))
    }
}

impl<'a> From<Option<Binding<'a>>> for Home<'a> {
    fn from(binding: Option<Binding<'a>>) -> Self {
        binding.map_or(Home::Nowhere, Home::At)
    }
}

fn stored<'a>(node: &'a Node, claim: &VolumeClaim, tie: Tie) -> Binding<'a> {
    let (directory, claim) = (Directory::Volume(claim.volume.clone()), claim.clone());
    Binding { directory, tie, node_id: node.id, node_name: &node.name, claim, travels: false }
}

fn has_lasting_disk(group: &TaskGroup) -> bool {
    group.ephemeral_disk.sticky || group.ephemeral_disk.migrate
}

fn is_cache(group: &TaskGroup, index: u64, directory: &Directory) -> bool {
    group.written_directories(index).any(|written| written == *directory)
        && !group.kept_directories(index).any(|kept| kept == *directory)
}
