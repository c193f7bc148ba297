//! Keeps the claims of protected groups on the nodes where their data is. See `docs/internals/data.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::alloc_name;
use model::id::{JobKey, NodeId};
use model::node::VolumeClaim;
use model::{Allocation, ClientStatus, Job, JobStatus, Node};
use sorting::Inserted;

use super::Tx;
use crate::{Rule, State};

/// An allocation's name and a volume's.
type Names = (String, String);

/// Changes to the claims of one job. They are gathered so that a plan writes each node once.
#[derive(Default)]
struct Changes {
    writers: BTreeMap<Names, Option<Arc<Allocation>>>,
    /// The names of the allocations whose new claims are tentative.
    unstarted: BTreeSet<String>,
}

impl Changes {
    /// Moves the claim to the allocation's node, or makes it there.
    fn claim(&mut self, names: Names, alloc: &Arc<Allocation>) {
        self.writers.insert(names, Some(alloc.clone()));
    }

    fn release(&mut self, name: &str, volume: &str) {
        self.writers.insert((name.to_owned(), volume.to_owned()), None);
    }
}

impl Tx<'_> {
    /// Pins the groups that a lower feature level has placed.
    pub(super) fn pin_all_jobs(&mut self) {
        let protected = self.state.allocs().filter(|alloc| !self.pinning_volumes(alloc).is_empty());
        let keys: BTreeSet<JobKey> = protected.map(|alloc| alloc.job_key()).inserted();
        for key in keys {
            let Some(job) = self.state.job(&key).cloned() else { continue };
            let mut writers = self.last_writers(&job);
            for (_, claim) in self.state.volume_claims(&job, None) {
                writers.remove(&names_of(claim));
            }
            self.pin_writers(&job, writers);
        }
    }

    /// Pins what the job's new version protects and the one `before` did not, so that this very update stays there.
    pub(super) fn pin_for_version(&mut self, before: &Job) {
        let Some(job) = self.state.job(&before.key()).cloned() else { return };
        let mut writers = self.last_writers(&job);
        // What was pinned before has its claim, unless an operator has released it.
        writers.retain(|(_, volume), alloc| {
            let mut pinned =
                before.group(&alloc.task_group).into_iter().flat_map(|group| group.pinning_volumes());
            !pinned.any(|request| request.source_of(alloc.index().unwrap_or(0)) == *volume)
        });
        self.pin_writers(&job, writers);
        if job.stop {
            self.rename_claims_beyond_count(&job);
        }
    }

    /// Pins an allocation of which its node knows more than the backup. One that has ended counts if it is the newest of
    /// its name, because its node then has the newest data.
    pub(super) fn pin_found(&mut self, alloc: &Allocation) {
        let volumes = self.pinning_volumes(alloc);
        if volumes.is_empty() || alloc.is_canary() {
            return;
        }
        let (alloc, mut changes) = (Arc::new(alloc.clone()), Changes::default());
        let is_later = |other: &Arc<Allocation>| {
            other.name == alloc.name
                && other.namespace == alloc.namespace
                && other.create_index > alloc.create_index
        };
        let is_superseded = |(node, claim): &(&Node, &VolumeClaim)| {
            let made_at =
                self.state.alloc(claim.alloc_id).map_or(claim.create_index, |other| other.create_index);
            alloc.terminal()
                && (made_at >= alloc.create_index || self.state.allocs_of_node(node.id).any(is_later))
        };
        if !self.state.volume_claims(&alloc.job, Some(&alloc.name)).iter().any(is_superseded) {
            volumes.into_iter().for_each(|volume| changes.claim((alloc.name.clone(), volume), &alloc));
        }
        self.change_claims(&alloc.job, changes);
    }

    /// Pins the allocations that a plan has placed, and lets the other claims follow the allocations that it has kept.
    pub(super) fn pin_after_plan(&mut self, plan: &model::Plan) {
        let job = self.state.job(&plan.job).filter(|_| self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes));
        let Some(job) = job.cloned() else { return };
        let mut changes = self.follow_writers(&job);
        let with_data = std::cell::LazyCell::new(|| self.names_with_data(&job));
        for alloc in plan.placements.iter().filter_map(|placement| self.state.alloc(placement.alloc_id)) {
            for volume in self.pinning_volumes(alloc) {
                let previous = self.state.alloc(alloc.previous_allocation);
                if self.has_rule(Rule::OnlyStartsPin)
                    && !with_data.contains(&alloc.name)
                    && previous.is_none_or(|previous| previous.name == alloc.name)
                {
                    changes.unstarted.insert(alloc.name.clone());
                }
                // After a lower count, a replacement can have another name than its predecessor.
                if let Some(previous) = previous {
                    changes.release(&previous.name, &volume);
                }
                changes.claim((alloc.name.clone(), volume), alloc);
            }
        }
        self.change_claims(&job, changes);
    }

    /// An operator may have released such a name and copied its data, so its next claim holds even without a start.
    fn names_with_data(&self, job: &Job) -> BTreeSet<String> {
        let started = self.state.allocs_of_job(&job.key()).filter(|alloc| alloc.may_have_run());
        started.map(|alloc| alloc.name.clone()).inserted()
    }

    /// Makes an allocation's tentative claims firm once it may have written, and ends them if it has ended before that.
    pub(super) fn settle_tentative_claims(&mut self, alloc: &Allocation) {
        if alloc.group().is_none_or(|group| group.volumes.is_empty()) {
            return;
        }
        let is_its = |claim: &VolumeClaim| {
            claim.is_tentative
                && (&claim.namespace, &claim.job_id, &claim.alloc_name)
                    == (&alloc.namespace, &alloc.job_id, &alloc.name)
        };
        let Some(node) = self.state.node(alloc.node_id).filter(|node| node.volume_claims.iter().any(is_its))
        else {
            return;
        };
        // A backup does not say what has run since it was saved.
        let is_restored =
            |claim: &VolumeClaim| is_its(claim) && claim.create_index < self.state.restored_index;
        let is_waiting = |other: &Arc<Allocation>| {
            other.occupies() && other.name == alloc.name && other.namespace == alloc.namespace
        };
        let is_firm = alloc.may_have_run() || node.volume_claims.iter().any(is_restored);
        if !is_firm && (alloc.occupies() || self.state.allocs_of_node(node.id).any(is_waiting)) {
            return;
        }
        let mut node = Node::clone(node);
        node.volume_claims.retain(|claim| is_firm || !is_its(claim));
        node.volume_claims
            .iter_mut()
            .filter(|claim| is_its(claim))
            .for_each(|claim| claim.is_tentative = false);
        self.put_node(node);
    }

    /// Releases an allocation that a drain with `-force` or `-unprotect` moves. A sticky volume keeps its claim.
    pub(super) fn unpin(&mut self, alloc: &Allocation) {
        let (pinning, mut changes) = (self.pinning_volumes(alloc), Changes::default());
        if self.state.pin_of(alloc).is_none() {
            return;
        }
        for (volume, request) in alloc.host_volumes().filter(|(volume, _)| pinning.contains(volume)) {
            if !self.state.node(alloc.node_id).is_some_and(|node| node.keeps_sticky(&volume, request)) {
                changes.release(&alloc.name, &volume);
            }
        }
        self.change_claims(&alloc.job, changes);
    }

    fn pinning_volumes(&self, alloc: &Allocation) -> BTreeSet<String> {
        let group = alloc.group().filter(|group| !group.volumes.is_empty());
        group
            .map(|group| self.state.pinning_volumes(&alloc.job, group, alloc.index().unwrap_or(0)))
            .unwrap_or_default()
    }

    /// For each name and volume, the allocation whose data counts: the one that serves, or else the one that did last.
    fn last_writers(&self, job: &Job) -> BTreeMap<Names, Arc<Allocation>> {
        let rank = |alloc: &Allocation| {
            let stopped_at = if alloc.terminal() { alloc.alloc_modify_index } else { u64::MAX };
            (!alloc.is_canary(), stopped_at, alloc.create_index)
        };
        let mut writers = BTreeMap::new();
        for alloc in
            self.state.allocs_of_job(&job.key()).filter(|alloc| alloc.job_create_index == job.create_index)
        {
            for (volume, _) in alloc.host_volumes() {
                let known = writers.entry((alloc.name.clone(), volume)).or_insert_with(|| alloc.clone());
                if rank(alloc) > rank(known) {
                    *known = alloc.clone();
                }
            }
        }
        writers
    }

    fn pin_writers(&mut self, job: &Job, writers: BTreeMap<Names, Arc<Allocation>>) {
        let (mut changes, mut pinning) = (Changes::default(), BTreeMap::new());
        for (names, alloc) in writers {
            if pinning.entry(alloc.id).or_insert_with(|| self.pinning_volumes(&alloc)).contains(&names.1) {
                changes.claim(names, &alloc);
            }
        }
        self.change_claims(job, changes);
    }

    /// A released allocation can outlast its replacement: its node returns, or its surge or canary is given up. The claim
    /// then returns to it. A claim ends when a version that neither protects the volume nor makes it sticky uses it.
    fn follow_writers(&self, job: &Job) -> Changes {
        let writers = std::cell::LazyCell::new(|| self.last_writers(job));
        let (mut changes, mut pinning) = (Changes::default(), BTreeMap::new());
        for (node, claim) in self.state.volume_claims(job, None) {
            let Some(alloc) = writers.get(&names_of(claim)).filter(|alloc| !alloc.terminal()) else {
                continue;
            };
            if pinning.entry(alloc.id).or_insert_with(|| self.pinning_volumes(alloc)).contains(&claim.volume)
            {
                if alloc.node_id != node.id && is_known_to_run(self.state, alloc) {
                    changes.claim(names_of(claim), alloc);
                }
            } else if !alloc
                .host_volumes()
                .any(|(name, request)| name == claim.volume && node.keeps_sticky(&name, request))
                && !self.state.claim_binds(claim)
            {
                changes.release(&claim.alloc_name, &claim.volume);
            }
        }
        changes
    }

    /// A lower count may have kept a name beyond it before the group was pinned. A job starts again with the names below
    /// its count, so those get the claims.
    fn rename_claims_beyond_count(&mut self, job: &Job) {
        let live: Vec<_> = self.state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal()).collect();
        let taken: BTreeSet<&String> = live.iter().map(|alloc| &alloc.name).inserted();
        let (mut changes, mut indexes) = (Changes::default(), BTreeMap::new());
        for alloc in
            live.iter().filter(|alloc| alloc.is_beyond_own_count() && self.state.pin_of(alloc).is_some())
        {
            let count = job.group(&alloc.task_group).map_or(0, |group| group.count.unsigned_abs());
            // A higher count after a failure asks for the name again, and leaves the allocation in its version.
            let is_asked_for = alloc.index() < Some(count) || !alloc.is_kept_beyond_count();
            if self.has_rule(Rule::ScalingKeepsFailure) && is_asked_for {
                continue;
            }
            let indexes = indexes.entry(&alloc.task_group).or_insert(0..count);
            let mut names = indexes.map(|index| alloc_name(&job.id, &alloc.task_group, index));
            let Some(free) = names.find(|name| !taken.contains(name)) else { continue };
            for volume in self.pinning_volumes(alloc) {
                changes.release(&alloc.name, &volume);
                changes.claim((free.clone(), volume), alloc);
            }
        }
        self.change_claims(job, changes);
    }

    fn change_claims(&mut self, job: &Job, Changes { writers, unstarted }: Changes) {
        let mut by_node = BTreeMap::<NodeId, (BTreeSet<Names>, Vec<VolumeClaim>)>::new();
        for (names, mut writer) in writers {
            let claims = self.state.volume_claims(job, Some(&names.0));
            for (node, _) in claims.into_iter().filter(|(_, claim)| claim.volume == names.1) {
                // A claim that is in the right place keeps its id.
                if writer.take_if(|alloc| alloc.node_id == node.id).is_none() {
                    by_node.entry(node.id).or_default().0.insert(names.clone());
                }
            }
            let Some(alloc) = writer else { continue };
            by_node.entry(alloc.node_id).or_default().1.push(VolumeClaim {
                namespace: job.namespace.clone(),
                job_id: job.id.clone(),
                job_create_index: job.create_index,
                is_tentative: unstarted.contains(&names.0),
                alloc_name: names.0,
                volume: names.1,
                alloc_id: alloc.id,
                create_index: self.index,
                own_since_ns: 0,
            });
        }
        for (id, (ended, new)) in by_node {
            let Some(mut node) = self.state.node(id).map(|node| Node::clone(node)) else { continue };
            node.volume_claims.retain(|claim| match self.state.job_of_claim(claim) {
                Some(own) if (&own.namespace, &own.id) == (&job.namespace, &job.id) => {
                    !ended.contains(&names_of(claim))
                }
                // The claims of dispatched and periodic runs would pile up until those are collected.
                Some(other) => other.parent_id.is_empty() || other.status != JobStatus::Dead,
                None => claim.is_for_own_volume(),
            });
            node.volume_claims.extend(new);
            self.put_node(node);
        }
    }
}

fn names_of(claim: &VolumeClaim) -> Names {
    (claim.alloc_name.clone(), claim.volume.clone())
}

fn is_known_to_run(state: &State, alloc: &Allocation) -> bool {
    matches!(alloc.client_status, ClientStatus::Pending | ClientStatus::Running)
        && state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable() && !node.owes_inventory)
}
