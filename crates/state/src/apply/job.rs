//! Registering and stopping jobs.

use std::collections::BTreeMap;

use model::condition::Subject;
use model::id::{EvalId, JobKey, RolloutId};
use model::injected_faults::{self, Bug};
use model::job::{JobSubmission, Origin};
use model::{EvalStatus, Evaluation, Job, JobStatus};

use crate::Rule;
use crate::command::Seed;

use super::Tx;
use crate::event::Event;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::table::Table;

impl Tx<'_> {
    pub(super) fn register_job(
        &mut self,
        job: Job,
        eval: Evaluation,
        enforce_index: Option<u64>,
        preserve_counts: bool,
        submission: Option<&JobSubmission>,
    ) -> Outcome {
        let job = Job { origin: self.kept_origin(job.origin), ..job };
        let key = job.key();
        let existing = self.state.job(&key).cloned();
        if !self.state.has_namespace(&job.namespace) {
            return Outcome::Refused(Refusal::NoSuchNamespace {
                job: job.id.clone(),
                namespace: job.namespace.clone(),
            });
        }
        if let Some(refusal) = enforce(enforce_index, existing.as_deref())
            && !injected_faults::is_active(Bug::EnforceIndexEarly)
        {
            return Outcome::Refused(refusal);
        }
        if let Some(existing) = &existing
            && existing.kind != job.kind
        {
            let (from, to) = (existing.kind.to_string(), job.kind.to_string());
            return Outcome::Refused(Refusal::TypeChanged { from, to });
        }
        if let Some(refusal) = existing.as_deref().and_then(|existing| launcher_changed(existing, &job)) {
            return Outcome::Refused(refusal);
        }
        if let Some(refusal) = self.refuse_repeated_dispatch(&job) {
            return Outcome::Refused(refusal);
        }
        if let Some(refusal) = self.forbids(&job).or_else(|| self.strands_group(&job, existing.as_deref()?)) {
            return Outcome::Refused(refusal);
        }
        self.apply_registration(job, eval, existing.as_deref(), preserve_counts, submission)
    }

    /// Applies the rules of the job's namespace, and refuses a cycle of dependencies. No admission sees the children
    /// that a schedule launches, nor the version to which a failed deployment returns, and the state may have changed
    /// since a request was admitted.
    pub(super) fn forbids(&self, job: &Job) -> Option<Refusal> {
        let namespace =
            self.state.namespace(&job.namespace).filter(|_| self.has_rule(Rule::NamespacesAreCheckedInApply));
        let faults = namespace.map(|namespace| namespace.forbidden(job)).unwrap_or_default();
        if !faults.is_empty() {
            return Some(Refusal::Forbidden { faults });
        }
        if let Err(refusal) = self.state.check_mesh_names(job) {
            return Some(refusal);
        }
        let fault = self.state.dependency_cycle(job)?;
        Some(Refusal::DependencyCycle { namespace: job.namespace.clone(), fault })
    }

    /// Applies a registration that has passed all checks.
    pub(super) fn apply_registration(
        &mut self,
        job: Job,
        eval: Evaluation,
        existing: Option<&Job>,
        preserve_counts: bool,
        submission: Option<&JobSubmission>,
    ) -> Outcome {
        let key = job.key();
        self.claim_mesh_names(&job);
        // `job start` names no version.
        if self.state.is_undecided(&job) && !existing.is_some_and(|old| old.stop && job.same_revision(old)) {
            self.note_decision(&job);
        }
        let (parent, launches_children) = (job.parent_key(), job.launches_children());
        let seed = Seed(eval.id.0);
        let job = Job { hold: self.first_hold(&job, existing).map(Box::new), ..job };
        let job_modify_index = self.write_registration(job, existing, preserve_counts, seed);
        if existing.is_none()
            && let Some(parent) = parent
        {
            self.count_child(&parent, None, Some(JobStatus::Pending));
        }
        self.keep_submission(&key, submission);
        self.sync_summary_groups(&key);
        self.prune_versions(&key);
        self.reset_schedule(&key);
        if launches_children {
            self.touched.push(key);
            return Outcome::Job { job_modify_index, eval_id: EvalId::NIL, eval_create_index: 0 };
        }
        let eval = Evaluation { job_modify_index, trace: self.trace.to_owned(), ..eval };
        let eval_id = self.put_eval(eval).id;
        Outcome::Job { job_modify_index, eval_id, eval_create_index: self.index }
    }

    /// Writes the job and returns its resulting `job_modify_index`.
    pub(super) fn write_registration(
        &mut self,
        job: Job,
        existing: Option<&Job>,
        preserve_counts: bool,
        seed: Seed,
    ) -> u64 {
        let mut job = Job {
            submit_time_ns: self.now_ns,
            status: JobStatus::Pending,
            status_description: String::new(),
            stable: false,
            only_counts: false,
            continues_revision: false,
            has_worked: false,
            version_tag: self.kept_tag(&job),
            create_index: self.index,
            modify_index: self.index,
            job_modify_index: self.index,
            ..job
        };
        assign_policy_ids(&mut job, existing, seed, self.index);
        let Some(existing) = existing else {
            self.put_job(job);
            return self.index;
        };
        if preserve_counts {
            job.take_counts_of(existing);
        }
        job.create_index = existing.create_index;
        job.status = existing.status;
        // Every region takes part in a rollout, even one whose copy stays the same.
        let is_rollout = !job.rollout_id.is_nil() && job.rollout_id != existing.rollout_id;
        let ends_wait = job.is_revert() && job.hold != existing.hold || existing.kept_version().is_some();
        if !is_rollout && !ends_wait && job.same_specification(existing) {
            // An unchanged specification is re-evaluated without creating a version.
            return existing.job_modify_index;
        }
        // The copies of a rollout ask for the same version in all regions.
        job.version = (existing.version + 1).max(if is_rollout { job.version } else { 0 });
        let mut groups = existing.task_groups.iter().zip(&job.task_groups);
        let is_same_revision = (existing.stop != job.stop || groups.any(|(old, new)| old.count != new.count))
            && job.same_revision(existing);
        self.put_next_version(existing, job, is_same_revision);
        self.index
    }

    /// Adds a summary entry for every group of the job.
    pub(super) fn sync_summary_groups(&mut self, key: &JobKey) {
        let Some(job) = self.state.job(key).cloned() else {
            return;
        };
        self.change_summary(key, |summary| {
            summary.create_index = job.create_index;
            for group in &job.task_groups {
                summary.groups.entry(group.name.clone()).or_default();
            }
        });
    }

    pub(super) fn deregister_job(
        &mut self,
        key: &JobKey,
        purge: bool,
        eval: &Evaluation,
        origin: Option<Box<Origin>>,
    ) -> Outcome {
        let Some(job) = self.state.job(key).cloned() else {
            return Outcome::Refused(Refusal::UnknownJob);
        };
        if purge {
            self.purge_job(key, job.create_index);
        } else if !job.stop || self.has_rule(Rule::StopsAreVersions) {
            // `job start` runs this version again, and must not undo a newer one than a backup's in passing.
            let running =
                job.kept_version().and_then(|kept| self.state.job_version(key, job.create_index, kept));
            let mut stopped = Job {
                stop: true,
                hold: None,
                origin: self.kept_origin(origin),
                stable: false,
                version_tag: self.kept_tag(&job),
                rollout_id: RolloutId::NIL,
                version: job.version + 1,
                submit_time_ns: self.now_ns,
                modify_index: self.index,
                job_modify_index: self.index,
                status: job.status,
                ..Job::clone(running.unwrap_or(&job))
            };
            if self.has_rule(Rule::StopsAreVersions) {
                // An autoscaler must not act on a stopped job.
                stopped.scaling_policies_mut().for_each(|policy| policy.enabled = Some(false));
            }
            let is_same_revision = running.is_none();
            self.put_next_version(&job, stopped, is_same_revision);
            self.keep_submission(key, None);
            self.prune_versions(key);
            self.reset_schedule(key);
        }
        let job_modify_index = self.index;
        if job.launches_children() && self.has_rule(Rule::StopsAreVersions) {
            self.touched.push(key.clone());
            return Outcome::Job { job_modify_index, eval_id: EvalId::NIL, eval_create_index: 0 };
        }
        let eval_id = eval.id;
        let trace = self.trace.to_owned();
        self.put_eval(Evaluation { job_modify_index, priority: eval.priority, trace, ..eval.clone() });
        Outcome::Job { job_modify_index, eval_id, eval_create_index: self.index }
    }

    /// Removes a job. A version that has allocations is removed with the last of them.
    pub(super) fn purge_job(&mut self, key: &JobKey, incarnation: u64) {
        self.cancel_waiting_evals(key);
        if let Some(job) = self.state.job(key)
            && let Some(parent) = job.parent_key()
        {
            let status = job.status;
            self.count_child(&parent, Some(status), None);
        }
        if self.state.jobs.scaling_events.remove(key).is_some() {
            self.dirty.push(RowKey::scaling_events(key));
        }
        let purged = self.state.job(key).cloned();
        self.state.jobs.remove(key);
        self.set_condition(&Subject::Job(key.clone()), None);
        self.reset_schedule(key);
        self.dirty.push(RowKey::job(key));
        self.dirty.push(RowKey::summary(key));
        self.touch_table(Table::Jobs);
        self.touch_table(Table::JobSummaries);
        let versions: Vec<_> = self.state.jobs.versions_of(key, incarnation).map(|job| job.version).collect();
        for version in versions {
            self.remove_unused_version(key, incarnation, version);
        }
        self.events.extend(purged.map(|job| Event::JobRemoved { key: key.clone(), job }));
    }

    fn cancel_waiting_evals(&mut self, key: &JobKey) {
        let waiting: Vec<_> =
            self.state.evals_of_job(key).filter(|eval| eval.status == EvalStatus::Blocked).cloned().collect();
        for eval in waiting {
            let status_description = "canceled because its job was purged".to_owned();
            self.put_eval(Evaluation { status: EvalStatus::Canceled, status_description, ..(*eval).clone() });
        }
    }

    pub(super) fn evaluate_job(&mut self, eval: &Evaluation) -> Outcome {
        let Some(job) = self.state.job(&eval.job_key()).cloned() else {
            return Outcome::Refused(Refusal::UnknownJob);
        };
        let job_modify_index = job.job_modify_index;
        self.note_decision(&job);
        let eval_id: EvalId = eval.id;
        self.put_eval(Evaluation { job_modify_index, trace: self.trace.to_owned(), ..eval.clone() });
        Outcome::Job { job_modify_index, eval_id, eval_create_index: self.index }
    }
}

pub(super) fn enforce(enforce_index: Option<u64>, existing: Option<&Job>) -> Option<Refusal> {
    match (enforce_index?, existing) {
        (0, Some(_)) => Some(Refusal::JobExists),
        (0, None) => None,
        (wanted, None) => Some(Refusal::JobMissing { wanted }),
        (wanted, Some(job)) if job.job_modify_index != wanted => {
            Some(Refusal::JobChanged { wanted, actual: job.job_modify_index })
        }
        (_, Some(_)) => None,
    }
}

fn launcher_changed(existing: &Job, job: &Job) -> Option<Refusal> {
    let kinds = [
        ("periodic", existing.periodic.is_some(), job.periodic.is_some()),
        ("parameterized", existing.parameterized_job.is_some(), job.parameterized_job.is_some()),
    ];
    let (kind, was, _) = kinds.into_iter().find(|(_, was, is)| was != is)?;
    let non = format!("non-{kind}");
    let (from, to) = if was { (kind.to_owned(), non) } else { (non, kind.to_owned()) };
    Some(Refusal::LauncherChanged { from, to })
}

/// Assigns ids to new scaling policies. Existing ones keep theirs.
fn assign_policy_ids(job: &mut Job, existing: Option<&Job>, seed: Seed, index: u64) {
    let mut known = BTreeMap::new();
    for policy in existing.into_iter().flat_map(Job::scaling_policies) {
        known.entry((policy.target.0.clone(), policy.kind.clone())).or_insert(policy);
    }
    for (number, policy) in job.scaling_policies_mut().enumerate() {
        match known.get(&(policy.target.0.clone(), policy.kind.clone())).copied() {
            Some(known) => {
                policy.id.clone_from(&known.id);
                (policy.create_index, policy.modify_index) = (known.create_index, known.modify_index);
                if policy != known {
                    policy.modify_index = index;
                }
            }
            None => {
                policy.id = seed.uuid(number as u64).to_string();
                (policy.create_index, policy.modify_index) = (index, index);
            }
        }
    }
}
