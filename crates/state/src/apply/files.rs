//! Stores what the leader has decided about members' files. `state/homes.rs` makes those decisions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::id::{AllocId, JobKey};
use model::job::Directory;
use model::plan::{Inheritance, Placement, Plan};
use model::{Allocation, DesiredStatus, JobStatus, Trigger};

use super::Tx;
use super::node_evals::is_active;
use crate::Rule;

impl Tx<'_> {
    pub(super) fn inheritance_of<'p>(&self, placement: &'p Placement) -> Option<&'p Inheritance> {
        placement.inheritance.as_deref().filter(|_| self.has_rule(Rule::FilesBindMembers))
    }

    /// Call this once it is known whom the new allocation awaits.
    pub(super) fn inherit_files(&mut self, alloc: &mut Allocation, placement: &Placement) {
        let Some(inheritance) = self.inheritance_of(placement) else { return };
        let is_withheld = alloc.is_withheld();
        alloc.change_files(|files| {
            files.expected.clone_from(&inheritance.expected);
            files.assumed_empty.extend(inheritance.assumed_empty.iter().filter(|_| is_withheld).cloned());
        });
        for name in &inheritance.own_caches {
            self.drop_own_claim_elsewhere(alloc.node_id, name);
        }
    }

    /// Tells the successors that have not reported yet what a writer has left. One on its node is not withheld, so it may
    /// have been placed before the first file, and stands for the files if the node is lost. One on another node must not
    /// wait for files that the writer has removed.
    pub(super) fn pass_files_on(&mut self, writer: AllocId) {
        let Some(writer) = self.state.alloc(writer).cloned() else { return };
        let heirs =
            self.state.with_successors(&writer).skip(1).take_while(|next| next.found_files().is_none());
        let mut is_here = true;
        for known in Vec::from_iter(heirs.cloned()) {
            let mut heir = known.clone();
            is_here &= known.node_id == writer.node_id;
            heir.change_files(|files| match is_here {
                true => {
                    files.expected.extend(known.kept_directories().filter(|kept| writer.has_files_in(kept)))
                }
                false => files.expected.retain(|kept| *kept != Directory::Disk || writer.has_files_in(kept)),
            });
            if heir.files != known.files {
                self.put_alloc(heir, !is_here && !known.terminal());
            }
        }
    }

    /// Has the scheduler place the writer's canaries again, if they began before its first files and cannot reach them. A
    /// promotion would put them in the member's place.
    pub(super) fn recall_canaries_without_files(&mut self, writer: AllocId) {
        let state = &*self.state;
        let Some(writer) = state.alloc(writer).filter(|writer| !writer.is_canary()) else { return };
        let deployment = state.job(&writer.job_key()).and_then(|job| state.open_deployment(job));
        let Some(group) = deployment.and_then(|one| one.task_groups.get(&writer.task_group)) else { return };
        let can_reach = |canary: &Allocation, directory: &Directory| match directory {
            Directory::Disk => false,
            Directory::Volume(name) => {
                canary.node_id == writer.node_id
                    || state.node(canary.node_id).is_some_and(|node| node.filled_volumes.contains(name))
            }
        };
        let canaries = group.placed_canaries.iter().filter_map(|id| state.alloc(*id)).filter(|canary| {
            (&canary.name, canary.job_create_index) == (&writer.name, writer.job_create_index)
                && canary.is_canary()
                && !canary.terminal()
                && canary
                    .kept_directories()
                    .any(|kept| writer.has_files_in(&kept) && !can_reach(canary, &kept))
        });
        for canary in Vec::from_iter(canaries.cloned()) {
            self.place_again(&canary);
        }
    }

    /// True if a predecessor has written files since the allocation was placed, as many programs do when they stop.
    pub(super) fn has_missed_files(&self, alloc: &Allocation) -> bool {
        let mut assumed_empty = alloc.files.iter().flat_map(|files| &files.assumed_empty);
        assumed_empty.any(|directory| {
            let mut awaited = alloc.awaits.iter().filter_map(|id| self.state.alloc(*id));
            awaited.any(|before| !before.is_canary() && before.has_files_in(directory))
        })
    }

    /// True if, since the scheduler's snapshot, a member of the plan has reported its first files, or an operator has
    /// given up those that it is to wait for.
    pub(super) fn is_overtaken_by_files(&self, plan: &Plan) -> bool {
        let mut planned = BTreeMap::new();
        for placement in &plan.placements {
            let member = (&placement.task_group, placement.index);
            planned.extend(self.inheritance_of(placement).map(|inheritance| (member, inheritance)));
        }
        let is_news =
            |alloc: &&Arc<Allocation>| alloc.modify_index > plan.snapshot_index && !alloc.is_canary();
        !planned.is_empty()
            && self.state.allocs_of_job(&plan.job).filter(is_news).any(|alloc| {
                let inheritance = planned.get(&(&alloc.task_group, alloc.index().unwrap_or(0)));
                inheritance.zip(alloc.files.as_ref()).is_some_and(|(inheritance, files)| {
                    let mut found =
                        files.found.iter().flatten().filter(|found| !files.given_up.contains(found));
                    found.any(|directory| inheritance.assumed_empty.contains(directory))
                        || !files.given_up.is_disjoint(&inheritance.expected)
                })
            })
    }

    /// Stops an allocation that is not yet its member's writer, and has the scheduler fill its predecessor's place again.
    pub(super) fn place_again(&mut self, alloc: &Allocation) {
        let mut stopped = Allocation { modify_time_ns: self.now_ns, ..alloc.clone() };
        self.note_leaving(&mut stopped, Leaving::NotNeeded);
        stopped.desired_status = DesiredStatus::Stop;
        stopped.desired_description =
            "alloc is placed again, because its predecessor has written files".into();
        self.put_alloc(stopped, true);
        let previous = self.state.alloc(alloc.previous_allocation);
        if let Some(previous) = previous.filter(|previous| previous.next_allocation == alloc.id) {
            self.put_alloc(
                Allocation { next_allocation: AllocId::NIL, ..Allocation::clone(previous) },
                false,
            );
        }
        if let Some(job) = self.state.job(&alloc.job_key()).cloned() {
            self.evaluate(&job, Trigger::AllocStop);
        }
    }

    pub(super) fn give_up_files(&mut self, files: &[(AllocId, Directory)]) {
        let mut jobs = BTreeSet::new();
        for (id, directory) in files {
            let Some(mut alloc) = self.state.alloc(*id).map(|alloc| Allocation::clone(alloc)) else {
                continue;
            };
            alloc.change_files(|files| {
                files.expected.remove(directory);
                // One that has not run yet may still write files of its own, and those count.
                files.given_up.extend(files.found.is_some().then(|| directory.clone()));
            });
            jobs.insert(alloc.job_key());
            let may_wait = !alloc.terminal();
            self.put_alloc(alloc, may_wait);
        }
        for key in jobs {
            let job = self.state.job(&key).filter(|job| is_active(job) && job.status != JobStatus::Dead);
            if let Some(job) = job.cloned() {
                self.evaluate(&job, Trigger::NodeUpdate);
            }
        }
    }

    /// Ends the doubt about the volumes of one job, or the wait for unknown nodes.
    pub(super) fn end_doubt(&mut self, job: Option<&JobKey>) {
        self.change_takeover(|takeover| match job {
            Some(job) => drop(takeover.undoubted_jobs.insert(job.clone())),
            None => takeover.has_met_all_nodes = true,
        });
        self.evaluate_jobs_that_bring_volumes();
    }
}
