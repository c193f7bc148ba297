//! RegionsTakeTurns, across regions. It reads the deployments that each region has ever had, and not what they answer.

use model::id::RolloutId;
use model::{Deployment, DeploymentStatus, Job, JobType};

use super::{Federation, key};
use crate::Breach;

/// One region's part in one rollout.
#[derive(Clone, Copy)]
struct Part<'a> {
    deployment: Option<&'a Deployment>,
    /// The region's job is still the copy of this rollout.
    is_current: bool,
    /// An operator has stopped or purged the copy.
    was_stopped: bool,
}

impl Part<'_> {
    /// True if the deployment has one of the statuses, and its version has not been replaced.
    fn is(self, statuses: &[DeploymentStatus]) -> bool {
        self.is_current && self.deployment.is_some_and(|deployment| statuses.contains(&deployment.status))
    }

    fn is_unfinished(self) -> bool {
        self.is_current && self.deployment.is_none() || self.is(&UNFINISHED)
    }

    fn has_failed(self) -> bool {
        self.deployment.is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
    }
}

const UNDER_WAY: [DeploymentStatus; 2] = [DeploymentStatus::Running, DeploymentStatus::Paused];
const UNFINISHED: [DeploymentStatus; 3] =
    [DeploymentStatus::Pending, DeploymentStatus::Running, DeploymentStatus::Paused];

impl Federation {
    /// What holds after every command.
    pub(super) fn check(&self) -> Result<(), Breach> {
        self.worlds.iter().try_for_each(|world| world.checker.verdict())?;
        self.for_each_copy(|job, at, parts| {
            let (own, earlier) = (parts[at], &parts[..at]);
            let max_parallel = max_parallel(job);
            let has_begun = own.deployment.is_some_and(|deployment| !deployment.awaits_turn);
            let blames_a_peer = own
                .deployment
                .is_some_and(|deployment| deployment.status_description.contains("error in peer"));
            let is_amiss = |part: &Part<'_>| part.has_failed() || !part.is_current && !part.was_stopped;
            let succeeded = own.is(&[DeploymentStatus::Successful]) && job.kind == JobType::Service;
            if parts.iter().filter(|part| part.is(&UNDER_WAY)).count() > max_parallel {
                Some("more than max_parallel regions are in a rollout")
            } else if has_begun && earlier.iter().filter(|part| part.is_unfinished()).count() >= max_parallel
            {
                Some("a region begins out of order")
            } else if blames_a_peer && !spreading_to(job, at, parts).any(|part| is_amiss(&part)) {
                Some("a failure spreads further than on_failure says")
            } else if succeeded
                && !self.unblocked.contains(&at)
                && parts.iter().any(|part| part.is_unfinished())
            {
                Some("a region succeeds while another is unfinished")
            } else {
                None
            }
        })
    }

    /// What holds when the links have healed and nothing runs by itself any more.
    pub(super) fn check_at_rest(&self) -> Result<(), Breach> {
        self.for_each_copy(|job, at, parts| {
            let (own, earlier) = (parts[at], &parts[..at]);
            // A region that has got a later version, or never this one, leaves the others to an operator.
            let is_whole = self.latest == (job.rollout_id, true);
            let has_begun = |part: &Part<'_>| part.is(&UNDER_WAY) || part.is(&[DeploymentStatus::Blocked]);
            let has_left = |part: &Part<'_>| is_whole && part.was_stopped && !part.has_failed();
            let all_take_part =
                parts.iter().all(|part| part.is_current || has_left(part) && parts.iter().any(has_begun));
            let is_done =
                |part: &Part<'_>| part.is(&[DeploymentStatus::Blocked, DeploymentStatus::Successful]);
            let ahead = earlier.iter().filter(|part| part.is_unfinished()).count();
            let is_active = own.deployment.is_some_and(|deployment| deployment.status.active());
            let is_known_to_have_failed = |part: Part<'_>| part.has_failed() && part.is_current;
            if is_active && spreading_to(job, at, parts).any(is_known_to_have_failed) {
                Some("a failure does not spread as on_failure says")
            } else if own.is(&[DeploymentStatus::Pending]) && all_take_part && ahead < max_parallel(job) {
                Some("a region's turn never comes")
            } else if own.is(&[DeploymentStatus::Blocked])
                && parts.iter().all(|part| is_done(part) || has_left(part))
            {
                Some("a region stays blocked although all are done")
            } else {
                None
            }
        })
    }

    /// Applies a rule to each region whose job is part of a rollout, with the parts of all regions in that rollout.
    fn for_each_copy(
        &self,
        rule: impl Fn(&Job, usize, &[Part<'_>]) -> Option<&'static str>,
    ) -> Result<(), Breach> {
        for (at, world) in self.worlds.iter().enumerate() {
            let Some(job) = world.state.job(&key()).filter(|job| !job.rollout_id.is_nil()) else { continue };
            if let Some(rule) = rule(job, at, &self.parts(job.rollout_id)) {
                return Err(Breach {
                    promise: "RegionsTakeTurns",
                    rule,
                    subject: format!("r{at} v{}", job.version),
                });
            }
        }
        Ok(())
    }

    fn parts(&self, rollout: RolloutId) -> Vec<Part<'_>> {
        let parts = self.worlds.iter().enumerate().map(|(at, world)| Part {
            was_stopped: self.stopped.contains(&(at, rollout)),
            deployment: world
                .checker
                .deployments
                .values()
                .find(|deployment| deployment.rollout_id == rollout)
                .map(|deployment| &**deployment),
            is_current: world.state.job(&key()).is_some_and(|job| job.rollout_id == rollout),
        });
        parts.collect()
    }
}

fn max_parallel(job: &Job) -> usize {
    let given = job.multiregion.as_ref().and_then(|block| block.strategy.as_ref()?.max_parallel);
    given.filter(|given| *given > 0).map_or(usize::MAX, |given| given.unsigned_abs() as usize)
}

/// The regions whose failure fails the one at `at`.
fn spreading_to<'a>(job: &Job, at: usize, parts: &'a [Part<'a>]) -> impl Iterator<Item = Part<'a>> {
    let on_failure =
        job.multiregion.as_ref().and_then(|block| block.strategy.as_ref()?.on_failure.as_deref());
    let until = match on_failure {
        _ if job.kind == JobType::System => 0,
        Some("fail_all") => parts.len(),
        Some("fail_local") => 0,
        _ => at,
    };
    parts[..until].iter().enumerate().filter(move |(other, _)| *other != at).map(|(_, part)| *part)
}
