//! The steps of a move that keep two copies of a job from writing the same data.

use api::job::Job;

use super::{Handover, Rules};
use crate::Error;
use crate::data::JobData;
use crate::job::{self, Submission};
use crate::remains::{Proof, allocations, is_out_of_reach, remains};

impl Handover<'_> {
    pub(super) fn needs_one_writer(&self, job: &Job) -> bool {
        self.rules.stop_first || JobData::of(job).exclusive().is_some()
    }

    /// A node that is gone for good never reports, so `-force` takes the cluster's word.
    pub(super) fn proof_of_end(&self, job: &Job) -> Proof {
        if self.needs_one_writer(job) && !self.rules.force { Proof::Tasks } else { Proof::Status }
    }

    /// Refuses before anything is stopped if the old cluster could not end one of the job's writers.
    pub(super) async fn check_within_reach(&self, job: &Job) -> Result<(), Error> {
        if !self.needs_one_writer(job) {
            return Ok(());
        }
        let allocs = allocations(self.from, self.name, job).await?;
        let Some(alloc) = allocs.iter().find(|alloc| is_out_of_reach(alloc)) else { return Ok(()) };
        let danger = format!(
            "allocation {} may still write on the node {:?}, which {} has lost",
            commands::output::id(alloc.id.as_str(), false),
            alloc.node_name,
            self.from.name
        );
        self.refuse_unless_forced(&danger, "start its agent again, or end its tasks and give -force")
    }

    /// Two copies may have damaged the data by now, and only the user knows which of them to keep.
    pub(super) fn check_not_contested(&self, old: &Job, present: &Job) -> Result<(), Error> {
        // Both clusters need a plugin until its volumes have moved.
        let contested =
            JobData::of(old).contested_by(&JobData::of(present)).filter(|_| !job::is_csi_plugin(old));
        let Some(data) = contested else { return Ok(()) };
        let danger = format!("it runs in both clusters, and both write its {data}");
        self.unless_forced(&danger, "stop one now and check the data, or give -force if that does no harm")
    }

    /// Undoes a stop that has failed or was interrupted. The old cluster would start new tasks beside those that still
    /// shut down, so these get the time that the job grants them. Returns where the job runs then.
    pub(super) async fn restore_after_end(&self, before: &Submission) -> String {
        let job = &before.job;
        let now = self.from.get::<Job>(&self.name.job_path(""), &self.name.query()).await;
        let was_not_stopped = now.is_ok_and(|now| now.stop != Some(true));
        if was_not_stopped || job::launches_children(job) || !self.needs_one_writer(job) {
            return self.restore(before).await;
        }
        self.say(&format!("waiting for its tasks on {} to end", self.from.name));
        let timeout = self.rules.timeout + job::time_to_stop(job);
        let patient = Handover { rules: Rules { timeout, ..self.rules }, ..*self };
        match patient.until(None, async || remains(self.from, self.name, job, Proof::Status).await).await {
            Ok(()) => self.restore(before).await,
            Err(error) => format!(
                "It was not started again, because its tasks may still write ({error}); when they have ended, \
                 repeat the command with -force"
            ),
        }
    }
}
