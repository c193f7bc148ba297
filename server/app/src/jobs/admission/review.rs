//! Finds a valid job's mistakes, with those that need the state: variables that its tasks cannot read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use acl::{Capability, Rights, Workload};
use mistakes::{Review, VariableRead, suggestion};
use model::job::mistake::{Mistake, Owner};
use model::shell::drover;
use model::{DeploymentStatus, Job};
use scheduler::explain::{Outlook, notices};
use state::State;

use crate::Jobs;
use crate::requests::caller::Caller;

/// Templates up to this size are parsed on a thread that answers requests.
const QUICK_BYTES: usize = 64 << 10;
/// The most variables among which a similar path is sought.
const CANDIDATES_MAX: usize = 1_000;
const WRITERS_MAX: usize = 20;

impl Jobs<'_> {
    /// `dropped` is about the keys that the job has lost with its defaults.
    pub(crate) fn mistakes(self, caller: &Caller, job: &Job, dropped: Vec<Mistake>) -> Vec<Mistake> {
        let templates =
            job.task_groups.iter().flat_map(|group| &group.tasks).flat_map(|task| &task.templates);
        let is_quick = templates.map(|template| template.embedded_tmpl.len()).sum::<usize>() <= QUICK_BYTES;
        let mut review = if is_quick {
            mistakes::review(job)
        } else {
            runtime::blocking::in_place(|| mistakes::review(job))
        };
        let mut tasks = TaskRights { jobs: self, job, resolved: BTreeMap::new() };
        let mut told = BTreeSet::new();
        for read in &std::mem::take(&mut review.reads) {
            let (subject, before) =
                ((read.owner.group, read.owner.task, &read.namespace, &read.path), review.mistakes.len());
            if !told.contains(&subject) {
                self.judge_read(caller, &mut tasks, read, &mut review);
            }
            told.extend((review.mistakes.len() > before).then_some(subject));
        }
        review.mistakes.extend(dropped);
        review.mistakes.extend(super::hosts::lack_of_ingress(&self.app.state(), job));
        review.mistakes.extend(super::hosts::ignored_tags(&self.app.state(), job));
        review.mistakes
    }

    /// The caller learns whether a variable or a key exists only if it could look that up.
    fn judge_read<'j>(
        self,
        caller: &Caller,
        tasks: &mut TaskRights<'_, 'j>,
        read: &VariableRead<'j>,
        review: &mut Review<'_>,
    ) {
        let job = tasks.job;
        let VariableRead { owner, namespace, path, .. } = read;
        let mut warn = |problem: &dyn Fn() -> String| {
            review.add(*owner, false, &[&read.steps[0], &read.steps[1]], problem)
        };
        let (state, id) = (self.app.state(), job.registered_id());
        let may = |path: &str, capability| caller.rights.variable(namespace, path, capability);
        if !tasks.may(&state, read.owner, read, Capability::Read) {
            return warn(&|| {
                format!(
                    "it may not read the variable {path:?}. Use the path \"nomad/jobs/{id}\", or give the job a policy with: {}",
                    drover("acl policy apply")
                        .flag("-namespace=", &job.namespace)
                        .flag("-job=", id)
                        .arguments(["NAME", "FILE"])
                )
            });
        }
        match state.variable(namespace, path) {
            None if read.is_needed && may(path, Capability::Read) && !tasks.may_any_write(&state, read) => {
                warn(&|| {
                    let all =
                        state.variables_with_prefix(Some(namespace), "").into_iter().take(CANDIDATES_MAX);
                    let is_near = |other: &&str| may(other, Capability::List) && !is_of_other_job(other, id);
                    let similar = suggestion(path, all.map(|other| other.path.as_str()).filter(is_near));
                    format!(
                        "it will wait for the variable {path:?}, which does not exist until `drover var put` writes it{similar}"
                    )
                })
            }
            Some(variable) if !read.keys.is_empty() && may(path, Capability::Read) => {
                let Ok(items) = self.app.variables().open(variable) else { return };
                for key in read.keys.iter().filter(|key| !items.contains_key(*key)) {
                    warn(&|| {
                        format!(
                            "the variable {path:?} has no key {key:?}{}",
                            suggestion(key, items.keys().map(String::as_str))
                        )
                    });
                }
            }
            _ => {}
        }
    }

    /// An unchanged job gets no new deployment, so the same file does not try a failed one again.
    pub(crate) fn retry_warning(self, caller: &Caller, job: &Job) -> Vec<String> {
        let state = self.app.state();
        let has_failed = |old: &Job| {
            state.open_deployment(old).is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
                && notices(&state, old)
                    .iter()
                    .any(|notice| notice.kind == "deployment" && notice.outlook == Outlook::Stopped)
        };
        let Some(old) = state.job(&job.key()).filter(|old| has_failed(old) && old.same_specification(job))
        else {
            return Vec::new();
        };
        let text = format!(
            "The job is unchanged, so the failed deployment of version {} is not tried again. `drover job run -force` \
             deploys it anew, and `{}` replaces only its failed allocations",
            old.version,
            drover("job eval -force-reschedule").namespace(&job.namespace).argument(&job.id)
        );
        caller.read_of_jobs(&job.namespace, vec![text])
    }
}

/// The rights of a job's tasks. Those of one task are resolved once, however many variables are read.
struct TaskRights<'a, 'j> {
    jobs: Jobs<'a>,
    job: &'j Job,
    /// By group and task.
    resolved: BTreeMap<(&'j str, Option<&'j str>), Rights>,
}

impl<'j> TaskRights<'_, 'j> {
    fn may(
        &mut self,
        state: &State,
        owner: Owner<'j>,
        read: &VariableRead<'_>,
        capability: Capability,
    ) -> bool {
        if !self.jobs.app.acls_enabled() {
            return true;
        }
        let rights = self.resolved.entry((owner.group, owner.task)).or_insert_with(|| {
            let workload = Workload {
                namespace: self.job.namespace.clone(),
                job: self.job.registered_id().to_owned(),
                group: owner.group.to_owned(),
                task: owner.task.unwrap_or_default().to_owned(),
            };
            self.jobs.app.access().rights_of_workload(state, Arc::new(workload))
        });
        rights.variable(&read.namespace, &read.path, capability)
    }

    /// A policy that lets one of the job's tasks write a variable shows that the job makes it.
    fn may_any_write(&mut self, state: &State, read: &VariableRead<'_>) -> bool {
        let owners = self.job.task_groups.iter().flat_map(|group| {
            group.tasks.iter().map(|task| Owner { group: &group.name, task: Some(&task.name) })
        });
        self.jobs.app.acls_enabled()
            && owners.take(WRITERS_MAX).any(|owner| self.may(state, owner, read, Capability::Write))
    }
}

/// The paths of all jobs resemble each other.
fn is_of_other_job(path: &str, id: &str) -> bool {
    path.strip_prefix("nomad/jobs/")
        .is_some_and(|rest| gotext::spelling::closest(id, rest.split('/').next()).is_none())
}
