//! One version of a batch job as it runs: its allocations, what it waits for, and whether it has ended.

use std::collections::BTreeMap;

use api::allocations::AllocStub;
use api::explain::{GroupExplanation, JobExplanation, Outlook};
use api::job::Job;
use model::{ClientStatus, JobStatus, JobType};

use crate::http::{ApiClient, HttpError, path_segment};

/// The job at one moment.
#[derive(Default)]
pub(super) struct Sight {
    /// `None` if the job no longer exists.
    job: Option<JobExplanation>,
    allocs: Vec<AllocStub>,
}

impl Sight {
    /// The allocations are read last, so that those of a dead job are final.
    pub(super) async fn of(client: &ApiClient, id: &str) -> Result<Sight, HttpError> {
        let path = format!("/v1/job/{}", path_segment(id));
        let job = match client.get_typed(&format!("{path}/explain"), &[]).await {
            Ok((job, _)) => Some(job),
            Err(error) if error.is_not_found() => None,
            Err(error) => return Err(error),
        };
        let (allocs, _) = client.get_typed(&format!("{path}/allocations"), &[]).await?;
        Ok(Sight { job, allocs })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Stage {
    #[default]
    Alive,
    /// The job has ended, and all its work has succeeded.
    Done,
    /// The job has ended, and some of its work has not succeeded.
    Undone,
    /// The job was stopped, changed or purged. No more allocations of this version follow.
    Superseded,
}

#[derive(Default)]
pub(super) struct Run {
    pub(super) version: u64,
    pub(super) launches_others: bool,
    pub(super) has_one_task: bool,
    pub(super) on_every_node: bool,
    pub(super) stage: Stage,
    /// The allocations that the groups should have.
    pub(super) wanted: i64,
    /// Why the work will not be done, as the servers say it. May be empty.
    pub(super) halted: String,
    /// An allocation has been seen that had not ended.
    pub(super) saw_work: bool,
    pub(super) dependency_has_failed: bool,
    /// The servers have removed work before the command saw its end, so the outcome is unknown.
    pub(super) missed_the_end: bool,
    /// By id. One that the servers have collected stays.
    pub(super) allocs: BTreeMap<String, AllocStub>,
}

pub(super) fn has_ended(alloc: &AllocStub) -> bool {
    matches!(
        alloc.client_status.known(),
        Some(ClientStatus::Complete | ClientStatus::Failed | ClientStatus::Lost)
    )
}

impl Run {
    pub(super) async fn begin(client: &ApiClient, id: &str) -> Result<Run, HttpError> {
        let (job, _) = client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(id)), &[]).await?;
        let on_every_node = job.kind.as_deref().map(JobType::from) == Some(JobType::Sysbatch);
        let groups = job.task_groups.iter().flatten();
        let tasks = groups.flat_map(|group| group.tasks.iter().flatten().map(|_| group.count.unwrap_or(1)));
        Ok(Run {
            version: job.version.unwrap_or(0),
            launches_others: job.periodic.is_some(),
            has_one_task: !on_every_node && tasks.fold(0, i64::saturating_add) == 1,
            on_every_node,
            ..Run::default()
        })
    }

    /// Takes in the news, and returns what the job waits for, in sentences.
    pub(super) fn take(&mut self, sight: Sight) -> Vec<String> {
        let mut earlier = std::mem::take(&mut self.allocs);
        for alloc in sight.allocs {
            // An update in place gives an allocation another version.
            if earlier.remove(&alloc.id).is_some() || alloc.job_version == self.version {
                self.allocs.insert(alloc.id.clone(), alloc);
            }
        }
        for alloc in earlier.values_mut().filter(|alloc| !has_ended(alloc)) {
            self.missed_the_end = true;
            // Its output is not waited for.
            alloc.client_status = ClientStatus::Lost.into();
        }
        self.allocs.append(&mut earlier);
        self.missed_the_end |= sight.job.is_none() && self.allocs.is_empty();
        self.saw_work |= !self.allocs.values().all(has_ended);
        let Some(job) = sight.job.filter(|job| job.version == self.version) else {
            self.stage = Stage::Superseded;
            return Vec::new();
        };
        self.stage = match job.status.known() {
            _ if job.has_done_its_work() => Stage::Done,
            Some(JobStatus::Dead) => Stage::Undone,
            _ => Stage::Alive,
        };
        self.dependency_has_failed = job
            .notices
            .iter()
            .any(|notice| notice.kind == "dependency" && notice.outlook == Outlook::Stopped);
        self.wanted = job.groups.iter().map(|group| group.wanted).sum();
        self.halted.clone_from(&job.halted);
        let held = job.groups.iter().filter(|group| self.stage == Stage::Alive && is_held(group));
        let held = held.map(|group| format!("Task Group {:?}: {}", group.name, group.summary));
        job.waits.iter().cloned().chain(held).collect()
    }

    pub(super) fn has_ended(&self) -> bool {
        self.stage != Stage::Alive && self.allocs.values().all(has_ended)
    }

    /// True if nothing runs, and the rest waits for a job that has failed.
    pub(super) fn waits_in_vain(&self) -> bool {
        self.dependency_has_failed && self.allocs.values().all(has_ended)
    }

    /// True if the job has done its work, or failed at it, before this index.
    pub(super) fn is_older_than(&self, index: u64) -> bool {
        let has_run = !self.saw_work && !self.allocs.is_empty();
        matches!(self.stage, Stage::Done | Stage::Undone)
            && has_run
            && self.allocs.values().all(|alloc| alloc.create_index < index)
    }

    pub(super) fn allocs(&self) -> impl Iterator<Item = &AllocStub> {
        self.allocs.values()
    }
}

/// True for a group that lacks room, or waits to try again.
fn is_held(group: &GroupExplanation) -> bool {
    !group.failures.is_empty() || (group.alive + group.done < group.wanted && group.best.is_empty())
}
