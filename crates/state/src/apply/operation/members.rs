//! What an operator says about single members of a group: to hold one stopped, or to go on without some.

use model::alloc::{Holding, Leaving};
use model::id::{AllocId, EvalId, JobKey};
use model::job::Excused;
use model::{Allocation, Job, JobType, Trigger};

use crate::apply::Tx;
use crate::apply::eval::pending_eval;
use crate::outcome::Refusal;

impl Tx<'_> {
    pub(super) fn hold_alloc(&mut self, id: AllocId, is_held: bool, eval_id: EvalId) -> Result<(), Refusal> {
        let refusal = |why: &str| Refusal::CannotHold { why: why.to_owned() };
        let mut alloc = Allocation::clone(self.state.alloc(id).ok_or_else(|| refusal("it is unknown"))?);
        // After a restore, a hold can outlast its job's stop.
        let job = self.state.job(&alloc.job_key()).filter(|job| !(job.stop && is_held));
        let job = job.filter(|job| job.create_index == alloc.job_create_index).cloned();
        let job = job.ok_or_else(|| refusal("its job is stopped"))?;
        if is_held {
            self.obstacle_to_hold(&job, &alloc).map_or(Ok(()), |why| Err(refusal(why)))?;
            self.note_leaving(&mut alloc, Leaving::Operator);
            alloc.desired_transition.migrate = Some(true);
        } else if alloc.holding().is_none() {
            return Err(Refusal::NotHeld);
        }
        let holding = if is_held { Holding::Held } else { Holding::Released };
        alloc.change_pacing(|pacing| pacing.holding = Some(holding));
        self.put_alloc(Allocation { modify_time_ns: self.now_ns, ..alloc }, is_held);
        self.put_eval(pending_eval(eval_id, &job, Trigger::AllocStop));
        Ok(())
    }

    fn obstacle_to_hold(&self, job: &Job, alloc: &Allocation) -> Option<&'static str> {
        let has_namesake = || {
            let mut others = self.state.allocs_of_job(&job.key()).filter(|other| other.id != alloc.id);
            others.any(|other| other.name == alloc.name && !other.terminal())
        };
        Some(match () {
            () if job.kind != JobType::Service => "it belongs to no service job",
            () if !alloc.next_allocation.is_nil() => "it has a replacement; hold that one",
            () if alloc.is_canary() || alloc.surges() || has_namesake() => {
                "a canary or a move gives its name two allocations; finish that first"
            }
            () if alloc.leaving().is_some_and(Leaving::leaves_no_gap) => "its job no longer asks for it",
            () => return None,
        })
    }

    pub(super) fn excuse_members(
        &mut self,
        key: &JobKey,
        job_modify_index: u64,
        excused: &Excused,
    ) -> Result<(), Refusal> {
        let job = self.state.job(key).cloned().ok_or(Refusal::UnknownJob)?;
        crate::apply::job::enforce(Some(job_modify_index), Some(&job)).map_or(Ok(()), Err)?;
        let excused = Some(Box::new(excused.clone()));
        self.put_job(Job { excused, modify_index: self.index, ..Job::clone(&job) });
        self.evaluate(&job, Trigger::DeploymentWatcher);
        Ok(())
    }
}
