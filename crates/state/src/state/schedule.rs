//! The schedule of a periodic job at the cluster's feature level.

use model::{Job, PeriodicSchedule};

use super::State;
use crate::Rule;

impl State {
    /// The schedule that every leader of this cluster follows. `None` if the job has no valid one.
    pub fn schedule_of(&self, job: &Job) -> Option<PeriodicSchedule> {
        let schedule = job.periodic.as_ref()?.schedule()?;
        Some(if self.has_rule(Rule::FixedTimesComeOnce) { schedule } else { schedule.by_the_clocks() })
    }
}
