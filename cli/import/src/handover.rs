//! Starts a job in one cluster and stops it in the other, or leaves it where it was. Both directions use this.

mod in_turns;
mod machines;
mod near_data;
mod one_writer;

use std::time::Duration;

use api::allocations::AllocStub;
use api::job::Job;
use api::jobs::RegisterResponse;
use model::{ClientStatus, DesiredStatus};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::cluster::Cluster;
use super::health::{Health, Pending};
use super::job::{self, Submission};
use super::remains::remains;
use super::{Error, Name, checks, keys, obstacles, volumes};
use commands::console::Console;
use commands::http::Whole;
use commands::output::visible;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// How long a scheduler may take to give running allocations the version that has just been registered.
const UPDATE_IN_PLACE: Duration = Duration::from_secs(5);

/// The user's choices for a move.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rules {
    /// The limit of each wait: for health, and for the end of allocations.
    pub(crate) timeout: Duration,
    pub(crate) stop_first: bool,
    pub(crate) force: bool,
    pub(crate) policy_override: bool,
}

pub(super) struct Handover<'a> {
    pub(super) from: &'a Cluster,
    pub(super) to: &'a Cluster,
    pub(super) name: &'a Name,
    /// The job in the old cluster, unless it is stopped there.
    pub(super) running: Option<&'a Whole<Job>>,
    pub(super) rules: Rules,
    pub(super) console: Console,
    pub(super) interrupt: &'a CancellationToken,
}

impl Handover<'_> {
    /// Plans the job in the new cluster. Returns why it stops in the old one first, if it does.
    pub(super) async fn plan(&self, wanted: &Submission) -> Result<Option<&'static str>, Error> {
        if let Some(old) = self.running.filter(|_| !self.rules.force) {
            self.check_one_version(old).await?;
        }
        let plan = job::plan(self.to, self.name, wanted.job.json(), self.rules.policy_override).await?;
        // Now, because the job may be stopped before it is registered.
        job::warnings(self.to, &plan.warnings).inspect(|warnings| self.say(warnings));
        let unplaced = obstacles::of_plan(&plan.failed_tg_allocs);
        if !unplaced.is_empty() {
            return Err(Error::Unfit(unplaced.join("; ")));
        }
        if let Some(hidden) = checks::foreseen(self.to.name, &wanted.job).filter(|_| !self.rules.force) {
            return Err(Error::Unfit(checks::advised(&hidden)));
        }
        if job::is_on_every_node(&wanted.job) && !job::is_batch(&wanted.job) && !self.rules.force {
            let updates = plan.annotations.iter().flat_map(|all| all.desired_tg_updates.values());
            let placed: u64 = updates.map(|group| group.place).sum();
            let allocs: Vec<AllocStub> =
                self.from.list(&self.name.job_path("/allocations"), &self.name.query()).await?;
            let runs = allocs.iter().filter(|alloc| {
                alloc.client_status == ClientStatus::Running && alloc.desired_status == DesiredStatus::Run
            });
            let runs = runs.count() as u64;
            if placed < runs {
                return Err(Error::Unfit(format!(
                    "it has {runs} allocations on {} and would get {placed} on {}; add nodes, or use -force",
                    self.from.name, self.to.name
                )));
            }
        }
        let attached = volumes::attached(self.from, self.name, &wanted.job).await?;
        if let Some(why) = volumes::other_user(self.from, self.name, &attached).await? {
            return Err(Error::Unfit(why));
        }
        self.check_within_reach(self.running.unwrap_or(&wanted.job)).await?;
        if self.running.is_none() && (!attached.is_empty() || self.needs_one_writer(&wanted.job)) {
            self.await_end(self.from, &wanted.job, Some(self.interrupt)).await?;
        }
        let asked = (!attached.is_empty())
            .then_some(volumes::ATTACHED)
            .or(self.rules.stop_first.then_some("-stop-first"));
        Ok(self.running.and_then(|old| job::stops_first(old).or(job::stops_first(&wanted.job)).or(asked)))
    }

    /// `present` is the job in the new cluster.
    ///
    /// # Errors
    /// The reason, and where the job runs now.
    pub(super) async fn run(&self, wanted: &Submission, present: Option<&Whole<Job>>) -> Result<(), Error> {
        let stops_first = self.plan(wanted).await.map_err(|error| self.told(error, "Nothing has changed"))?;
        let slots = self.slots(wanted).await.map_err(|error| self.told(error, "Nothing has changed"))?;
        if !slots.is_empty() {
            return self.in_turns(wanted, present, &slots).await;
        }
        let index = present.and_then(|job| job.job_modify_index).unwrap_or(0);
        let homes =
            self.homes_in(self.to, wanted).await.map_err(|error| self.told(error, "Nothing has changed"))?;
        // A stop changes the job's scaling policies, so the way back needs the job as it is now.
        let mut before = None;
        if let Some((why, old)) = stops_first.zip(self.running) {
            let kept = before.insert(Submission::of(self.from, self.name, old, false).await?);
            self.check_unchanged(old).await.map_err(|error| self.told(error, "Nothing has changed"))?;
            self.say(&format!("stopping it on {} first ({why})", self.from.name));
            if let Err(error) = self.stop(self.from, old, Some(self.interrupt)).await {
                return Err(self.told(error, &self.restore_after_end(kept).await));
            }
        }
        self.say(&format!("starting it on {}", self.to.name));
        let registered = match self.register_in(self.to, wanted, &homes, Some(index)).await {
            Ok(registered) => registered,
            Err(error) => return Err(self.not_registered(error, &wanted.job, before.as_ref()).await),
        };
        self.name_lost_keys(wanted).await;
        let mut result = self.settle_in(self.to, wanted, &homes, &registered, Some(self.interrupt)).await;
        let overlapping = self.running.filter(|_| before.is_none());
        if let (Ok(()), Some(old)) = (&result, overlapping) {
            result = self.check_unchanged(old).await;
        }
        match (result, overlapping) {
            (Err(error), _) => Err(self.told(error, &self.undo(Some(&wanted.job), before.as_ref()).await)),
            (Ok(()), Some(old)) => self.retire(old).await,
            (Ok(()), None) => Ok(()),
        }
    }

    /// Which fields a release of Nomad has shows only in what it stores.
    async fn name_lost_keys(&self, wanted: &Submission) {
        if self.to.name == "Nomad"
            && let Ok(stored) = self.to.get(&self.name.job_path(""), &self.name.query()).await
        {
            keys::lost(wanted.job.json(), &stored, self.to.name).inspect(|lost| self.say(lost));
        }
    }

    /// Undoes a move whose registration has failed, and may have taken effect all the same.
    async fn not_registered(&self, error: Error, job: &Job, before: Option<&Submission>) -> Error {
        let is_answered = error.refusal().is_some() || error.status() == Some(403);
        let state = match self.to.find::<Job>(&self.name.job_path(""), &self.name.query()).await {
            Ok(Some(now)) if is_answered && now.stop != Some(true) => {
                format!(
                    "It has been started on {} meanwhile; repeat the command to end the move",
                    self.to.name
                )
            }
            Ok(_) if is_answered => self.undo(None, before).await,
            _ => self.undo(Some(job), before).await,
        };
        self.told(error, &state)
    }

    /// Ends a move of a job that runs in both clusters. `present` is the job in the new one.
    pub(super) async fn finish(&self, old: &Job, present: &Job) -> Result<(), Error> {
        self.say(&format!("it already runs on {}", self.to.name));
        let used = volumes::of_job(self.to, self.name, present).await?;
        let attached = volumes::attached(self.from, self.name, old).await?;
        if let Some(volume) =
            attached.iter().find(|volume| used.iter().any(|other| other.external_id == volume.external_id))
        {
            return Err(Error::Unfit(format!(
                "it has the volume {:?} in both clusters, and a stop in one would detach it under the other; stop it in \
                 both, and repeat the command with -force. Nothing has changed.",
                volume.id
            )));
        }
        self.check_not_contested(old, present)?;
        let registered = RegisterResponse {
            job_modify_index: present.job_modify_index.unwrap_or(0),
            ..RegisterResponse::default()
        };
        let healthy = self.healthy(self.to, &registered, Some(self.interrupt)).await;
        healthy.map_err(|error| {
            self.told(error, "Nothing has changed, so it is still registered in both clusters")
        })?;
        self.retire(old).await
    }

    /// Stops the job in the old cluster when it is healthy in the new one. Nothing is undone from here on.
    async fn retire(&self, old: &Job) -> Result<(), Error> {
        self.say(&format!("it is healthy; stopping it on {}", self.from.name));
        let state = format!("It runs on {}, and may still run on {}", self.to.name, self.from.name);
        self.stop(self.from, old, Some(self.interrupt)).await.map_err(|error| self.told(error, &state))
    }

    /// After a failed deployment or with canaries, the job's version is not the one that serves its users.
    async fn check_one_version(&self, old: &Job) -> Result<(), Error> {
        let began = Instant::now();
        while let Some(why) = job::mixed_versions(self.from, self.name, old).await? {
            if began.elapsed() >= UPDATE_IN_PLACE.min(self.rules.timeout) {
                return Err(Error::Unfit(why));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// A version that was deployed to the old cluster during the move must not be lost.
    async fn check_unchanged(&self, old: &Job) -> Result<(), Error> {
        if self.interrupt.is_cancelled() {
            return Err(Error::Interrupted);
        }
        let now: Job = self.from.get(&self.name.job_path(""), &self.name.query()).await?;
        match now.job_modify_index == old.job_modify_index {
            true => Ok(()),
            false => Err(Error::Unfit(format!("it was changed on {} meanwhile", self.from.name))),
        }
    }

    /// Stops what was `started`, and starts what ran `before`. Returns where the job runs then.
    async fn undo(&self, started: Option<&Job>, before: Option<&Submission>) -> String {
        let (from, to) = (self.from.name, self.to.name);
        if let Some(job) = started {
            self.say(&format!("stopping it on {to} again"));
            if let Err(error) = self.stop(self.to, job, None).await {
                // Two writers of a volume, or two launches, would do more harm than the outage.
                let old = if before.is_some() { "stays stopped" } else { "is untouched" };
                return format!("It may still run on {to} ({error}), and {old} on {from}");
            }
        }
        match before {
            Some(before) => self.restore(before).await,
            None if self.running.is_some() => format!("It runs on {from} as before"),
            None => "It is stopped in both clusters".to_owned(),
        }
    }

    async fn restore(&self, before: &Submission) -> String {
        let from = self.from.name;
        self.say(&format!("starting it on {from} again"));
        let start = async {
            let homes = self.homes_in(self.from, before).await?;
            self.register_in(self.from, before, &homes, None).await.map(|registered| (homes, registered))
        };
        let (homes, registered) = match start.await {
            Ok(started) => started,
            Err(error) => return format!("It could not be started on {from} again ({error})"),
        };
        let bound = if homes.is_empty() {
            ""
        } else {
            ", and may still have constraints for the machines with its data"
        };
        match self.settle_in(self.from, before, &homes, &registered, None).await {
            Ok(()) => format!("It runs on {from} as before"),
            Err(error) => {
                format!("It was started on {from} again, but is not healthy there ({error}){bound}")
            }
        }
    }

    async fn stop(
        &self,
        cluster: &Cluster,
        job: &Job,
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        cluster.delete(&self.name.job_path(""), &self.name.query()).await?;
        self.await_end(cluster, job, interrupt).await
    }

    async fn await_end(
        &self,
        cluster: &Cluster,
        job: &Job,
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        let proof = self.proof_of_end(job);
        self.until(interrupt, async || remains(cluster, self.name, job, proof).await).await
    }

    async fn healthy(
        &self,
        cluster: &Cluster,
        registered: &RegisterResponse,
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        let mut health = Health::of(cluster, self.name, registered);
        // A job that is started again in its old cluster stays there in any case.
        let needs_checks = !self.rules.force && cluster.name == self.to.name;
        let look = async || {
            let pending = health.look().await?;
            Ok(pending.or(health.hidden.as_deref().filter(|_| needs_checks).map(checks::advised)))
        };
        self.until(interrupt, look).await?;
        health.hidden.iter().for_each(|hidden| self.say(&format!("{hidden}; going on without them")));
        Ok(())
    }

    /// Polls until nothing is pending. A failed request is only shown, because an election must not undo a move.
    async fn until(
        &self,
        interrupt: Option<&CancellationToken>,
        mut look: impl AsyncFnMut() -> Result<Pending, Error>,
    ) -> Result<(), Error> {
        let (began, mut shown) = (Instant::now(), Instant::now());
        loop {
            let pending = match look().await {
                Ok(None) => return Ok(()),
                Ok(Some(pending)) => pending,
                Err(error)
                    if matches!(error, Error::Unfit(_)) || matches!(error.status(), Some(403 | 404)) =>
                {
                    return Err(error);
                }
                Err(error) => error.to_string(),
            };
            if interrupt.is_some_and(CancellationToken::is_cancelled) {
                return Err(Error::Interrupted);
            }
            if began.elapsed() >= self.rules.timeout {
                return Err(Error::Unfit(format!("after {} s, {pending}", self.rules.timeout.as_secs_f64())));
            }
            if shown.elapsed() >= PROGRESS_INTERVAL {
                self.say(&pending);
                shown = Instant::now();
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Refuses the move for a loss, or with `-force` names it.
    pub(super) fn unless_forced(&self, loss: &str, advice: &str) -> Result<(), Error> {
        self.refuse_unless_forced(loss, &format!("{advice}. Nothing has changed."))
    }

    /// The same for a caller that says itself where the job runs.
    fn refuse_unless_forced(&self, loss: &str, advice: &str) -> Result<(), Error> {
        if !self.rules.force {
            return Err(Error::Unfit(format!("{loss}; {advice}")));
        }
        self.say(&format!("{loss}; going on because of -force"));
        Ok(())
    }

    /// Progress goes to standard error, because a closed standard output would end the program in the middle of a move.
    pub(super) fn say(&self, step: &str) {
        self.console.error(format!("==> Job {}: {}", self.name, visible(step)));
    }

    /// Adds to an error where the job runs.
    fn told(&self, error: Error, state: &str) -> Error {
        Error::Unfit(format!("{}. {state}.", error.refusal().unwrap_or_else(|| error.to_string())))
    }
}
