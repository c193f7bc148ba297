//! Launches the child of a periodic job, and enforces `prohibit_overlap`.

use model::id::{EvalId, JobKey};
use model::{EvalStatus, Evaluation, JobStatus, PeriodicConfig, Trigger};

use super::Tx;
use crate::event::Event;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::table::jobs::PeriodicLaunch;
use crate::{Rule, Work};

impl Tx<'_> {
    /// Restarts or stops a job's periodic schedule after its specification changed. Launches due earlier are dropped.
    pub(super) fn reset_schedule(&mut self, key: &JobKey) {
        match self.state.job(key) {
            Some(job) if job.has_active_schedule() => {
                let changed = job.job_modify_index == self.index;
                if changed || self.state.periodic_launch(key).is_none() {
                    self.put_launch(key, self.now_ns);
                }
            }
            _ => {
                if self.state.jobs.launches.remove(key).is_some() {
                    self.dirty.push(RowKey::launch(key));
                }
            }
        }
    }

    pub(super) fn put_launch(&mut self, key: &JobKey, launch_ns: i64) {
        self.state.jobs.launches.entry(key.clone()).or_default().launch_ns = launch_ns;
        self.dirty.push(RowKey::launch(key));
        self.events.push(Event::Launched(key.clone()));
    }

    /// Notes how a periodic job's child has ended. One that an operator has stopped is neither a success nor a failure.
    pub(super) fn note_end_of_run(&mut self, key: &JobKey) {
        let Some(child) = self.state.job(key).filter(|job| job.status == JobStatus::Dead && !job.stop) else {
            return;
        };
        let Some(parent) = child.parent_key().filter(|parent| self.state.periodic_launch(parent).is_some())
        else {
            return;
        };
        let work = self.state.batch_work(child);
        let has_succeeded = match work.is_empty() {
            true => child.task_groups.iter().all(|group| group.count == 0),
            false => work.iter().all(|(_, work)| *work == Work::Done),
        };
        let (index, now_ns) = (child.create_index, self.now_ns);
        self.change_history(&parent, |history| {
            if has_succeeded {
                history.succeeded_ns = now_ns;
            }
            if index >= history.ended_index {
                history.ended_index = index;
                history.failed_child = if has_succeeded { String::new() } else { key.id().to_owned() };
            }
        });
    }

    fn change_history(&mut self, key: &JobKey, change: impl FnOnce(&mut PeriodicLaunch)) {
        if self.has_rule(Rule::ConditionsAreStored)
            && let Some(history) = self.state.jobs.launches.get_mut(key)
        {
            change(history);
            self.state.jobs.mark_changed(key);
            self.dirty.push(RowKey::launch(key));
        }
    }

    /// Launches a child. A forced launch (`tenure` is `None`) ignores `prohibit_overlap`.
    pub(super) fn launch_periodic(
        &mut self,
        tenure: Option<u64>,
        key: &JobKey,
        launch_ns: i64,
        eval_id: EvalId,
    ) -> Result<Outcome, Refusal> {
        if tenure.is_some_and(|tenure| tenure != self.state.tenure) {
            return Err(Refusal::StaleTenure);
        }
        let parent = self.state.job(key).cloned().ok_or(Refusal::UnknownJob)?;
        let last = self.state.periodic_launch(key).ok_or(Refusal::UnknownJob)?;
        // A last launch in the future came from a wrong clock and must not block earlier ones.
        let rewinds = tenure.is_some() && last > self.now_ns && launch_ns < last;
        if tenure.is_some() && launch_ns <= last && !rewinds {
            return Ok(Outcome::Done);
        }
        self.put_launch(key, if rewinds { launch_ns } else { last.max(launch_ns) });
        let child = parent.periodic_child(launch_ns);
        let busy = self.state.job_summary(key).is_some_and(|summary| summary.children.alive());
        let prohibited = busy && parent.periodic.as_ref().is_some_and(PeriodicConfig::prohibits_overlap);
        if tenure.is_some() && self.state.job(&child.key()).is_some() {
            return Ok(Outcome::Done);
        }
        if tenure.is_some() && prohibited {
            self.change_history(key, |history| history.skipped += 1);
            return Ok(Outcome::Done);
        }
        let eval = Evaluation {
            id: eval_id,
            namespace: child.namespace.clone(),
            priority: child.priority,
            kind: child.kind.clone(),
            triggered_by: Trigger::PeriodicJob,
            job_id: child.id.clone(),
            status: EvalStatus::Pending,
            ..Evaluation::default()
        };
        let outcome = self.register_job(child, eval, None, false, None);
        let is_refused = matches!(outcome, Outcome::Refused(_));
        self.change_history(key, |history| {
            history.skipped = if is_refused { history.skipped + 1 } else { 0 }
        });
        Ok(outcome)
    }
}
