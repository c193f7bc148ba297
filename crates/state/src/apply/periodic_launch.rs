//! Launches the child of a periodic job, and enforces `prohibit_overlap`.

use model::id::{EvalId, JobKey};
use model::{EvalStatus, Evaluation, PeriodicConfig, Trigger};

use super::Tx;
use crate::event::Event;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::table::jobs::PeriodicLaunch;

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
        self.state.jobs.launches.insert(key.clone(), PeriodicLaunch { launch_ns });
        self.dirty.push(RowKey::launch(key));
        self.events.push(Event::Launched(key.clone()));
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
        if tenure.is_some() && (prohibited || self.state.job(&child.key()).is_some()) {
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
        Ok(self.register_job(child, eval, None, false, None))
    }
}
