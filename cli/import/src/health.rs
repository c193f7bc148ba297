//! Tells whether a job is healthy, from routes that both Nomad and Drover have.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use api::allocations::{AllocStub, TaskState};
use api::client::CheckStatus;
use api::deployments::Deployment;
use api::evaluations::Evaluation;
use api::job::{Job, TaskGroup};
use api::jobs::RegisterResponse;
use commands::http::Whole;
use model::wire::Map;
use model::{ClientStatus, DeploymentStatus, DesiredStatus, EvalStatus, TaskRunState};

use super::checks::{self, Evidence};
use super::cluster::{Cluster, text};
use super::{Error, Name, job, obstacles, partial};

/// The default of `min_healthy_time`.
const STEADY: Duration = Duration::from_secs(10);
/// How many of a failed task's last events a reason quotes.
const EVENTS_SHOWN: usize = 3;

/// What a wait still waits for; `None` when it is over.
pub(super) type Pending = Option<String>;

/// Follows one version of a job until it is healthy.
pub(super) struct Health<'a> {
    cluster: &'a Cluster,
    name: &'a Name,
    /// The job's modify index.
    index: u64,
    /// The evaluation of its registration, until that has placed everything.
    eval_id: String,
    /// The job has just been started, so any failure of this version counts.
    is_new: bool,
    /// Since when each allocation has run, and with how many restarts.
    running: HashMap<String, (Instant, u64)>,
    checked: HashSet<String>,
    /// This version has a deployment that has succeeded.
    is_deployed: bool,
    /// Says which checks could not be seen. The job then only runs, and is not known to be healthy.
    pub(super) hidden: Option<String>,
}

impl<'a> Health<'a> {
    /// `registered` is the answer to the registration. For a job that already runs it has no evaluation.
    pub(super) fn of(cluster: &'a Cluster, name: &'a Name, registered: &RegisterResponse) -> Self {
        let (index, eval_id) = (registered.job_modify_index, registered.eval_id.clone());
        let is_new = !eval_id.is_empty();
        Health {
            cluster,
            name,
            index,
            eval_id,
            is_new,
            running: HashMap::new(),
            checked: HashSet::new(),
            is_deployed: false,
            hidden: None,
        }
    }

    /// # Errors
    /// [`Error::Unfit`] as soon as the job is known not to become healthy. A deployment would try for ten more minutes,
    /// during which the job may run nowhere.
    pub(super) async fn look(&mut self) -> Result<Pending, Error> {
        let (cluster, name, query) = (self.cluster, self.name, self.name.query());
        let job: Whole<Job> = cluster.get(&name.job_path(""), &query).await?;
        if job.job_modify_index != Some(self.index) {
            return Err(Error::Unfit(format!("it was changed or reverted on {} meanwhile", cluster.name)));
        }
        if job::launches_children(&job) {
            return Ok(None);
        }
        if !self.eval_id.is_empty() {
            let mut eval: Evaluation =
                cluster.get(&format!("/v1/evaluation/{}", self.eval_id), &query).await?;
            if let Some(failed) = &mut eval.failed_tg_allocs {
                failed.retain(|group, _| !partial::awaits_its_turn(&job, cluster.name, group));
            }
            match obstacles::of_plan(&eval.failed_tg_allocs) {
                _ if eval.status == EvalStatus::Pending => {
                    return Ok(Some("the scheduler has not placed it".to_owned()));
                }
                unplaced if unplaced.is_empty() => self.eval_id.clear(),
                unplaced => return Err(Error::Unfit(unplaced.join("; "))),
            }
        }
        // In this order, the allocations are new enough to tell why a deployment has failed.
        let deployment: Deployment =
            cluster.find(&name.job_path("/deployment"), &query).await?.unwrap_or_default();
        let mut allocs: Vec<AllocStub> = cluster.list(&name.job_path("/allocations"), &query).await?;
        allocs.retain(|alloc| Some(alloc.job_version) == job.version);
        if let Some(why) = allocs.iter().filter(|_| self.is_new).find_map(failure) {
            return Err(Error::Unfit(why));
        }
        let is_own = Some(deployment.job_version) == job.version
            && Some(deployment.job_create_index) == job.create_index;
        self.hidden = None;
        self.is_deployed = is_own && deployment.status == DeploymentStatus::Successful;
        match deployment.status.known() {
            // Allocations may have failed since their deployment succeeded.
            status if !is_own || status == Some(DeploymentStatus::Successful) => {
                self.of_allocations(&job, &allocs).await
            }
            Some(DeploymentStatus::Failed | DeploymentStatus::Cancelled) => {
                Err(Error::Unfit(format!("its deployment has ended: {}", deployment.status_description)))
            }
            _ => Ok(Some(format!("its deployment is not done: {}", deployment.status_description))),
        }
    }

    async fn of_allocations(&mut self, job: &Job, allocs: &[AllocStub]) -> Result<Pending, Error> {
        let mut by_group: HashMap<&str, Vec<&AllocStub>> = HashMap::new();
        for alloc in allocs.iter().filter(|alloc| alloc.desired_status == DesiredStatus::Run) {
            by_group.entry(alloc.task_group.as_str()).or_default().push(alloc);
        }
        let mut pending = None;
        for group in job::groups(job) {
            let (name, mut healthy) = (text(&group.name), 0);
            let own = by_group.remove(name).unwrap_or_default();
            for alloc in &own {
                healthy += u64::from(self.is_healthy(job, group, alloc).await?);
            }
            let wanted = if job::is_on_every_node(job) {
                own.len() as u64
            } else {
                group.count.unwrap_or(0).unsigned_abs()
            };
            if healthy < wanted {
                pending =
                    pending.or(Some(format!("group {name:?} has {healthy} of {wanted} healthy allocations")));
            }
        }
        let is_nowhere = job::is_on_every_node(job) && allocs.is_empty();
        Ok(pending.or(is_nowhere.then(|| "it runs on no node".to_owned())))
    }

    /// Takes the node's verdict. Without one, the allocation must run for `min_healthy_time` and pass its checks.
    async fn is_healthy(&mut self, job: &Job, group: &TaskGroup, alloc: &AllocStub) -> Result<bool, Error> {
        let id = alloc.id.as_str();
        let evidence = checks::evidence(self.cluster.name, job, group);
        let is_deployed = self.is_deployed && job::has_deployments(group);
        let verdict_counts =
            is_deployed || evidence == Evidence::Needless || checks::is_judged_by_checks(job, group);
        match alloc.client_status.known() {
            Some(ClientStatus::Complete) => return Ok(job::is_batch(job)),
            Some(ClientStatus::Running) if verdict_counts && verdict(alloc) == Some(true) => return Ok(true),
            Some(ClientStatus::Running) if evidence != Evidence::Verdict => {}
            _ => return Ok(false),
        }
        let restarts = states(alloc).map(|(_, state)| state.restarts).sum();
        // A task that waits for its restart is pending, and so is a poststop task that has never run.
        let is_restarting =
            states(alloc).any(|(_, state)| state.state == TaskRunState::Pending && state.restarts > 0);
        let seen = self.running.entry(id.to_owned()).or_insert((Instant::now(), restarts));
        if seen.1 != restarts || is_restarting {
            *seen = (Instant::now(), restarts);
            return Ok(false);
        }
        let steady = group.update.as_ref().and_then(|update| update.min_healthy_time);
        if seen.0.elapsed() < steady.map_or(STEADY, |time| Duration::from_nanos(time.0.unsigned_abs())) {
            return Ok(false);
        }
        if evidence != Evidence::Needless && !self.checked.contains(id) {
            let listed: Map<CheckStatus> =
                self.cluster.get(&format!("/v1/client/allocation/{id}/checks"), &self.name.query()).await?;
            if !(checks::pass(&listed) || (evidence == Evidence::Hidden && listed.is_empty())) {
                return Ok(false);
            }
            self.checked.insert(id.to_owned());
        }
        if evidence == Evidence::Hidden {
            self.hidden = Some(checks::hidden_in(self.cluster.name, group));
        }
        Ok(true)
    }
}

/// Why an allocation has failed, if it has.
fn failure(alloc: &AllocStub) -> Option<String> {
    let verdict = match alloc.client_status.known() {
        Some(ClientStatus::Failed) => "has failed",
        _ if verdict(alloc) == Some(false) => "is unhealthy",
        _ => return None,
    };
    let worst = states(alloc).max_by_key(|(_, state)| (state.failed, state.restarts));
    let told = worst.map(|(task, state)| {
        let events = &state.events;
        let last = events[events.len().saturating_sub(EVENTS_SHOWN)..].iter();
        let last = last.map(|event| format!("{}: {}", event.kind, event.display_message));
        format!("; task {task:?}: {}", Vec::from_iter(last).join("; "))
    });
    Some(format!(
        "allocation {} {verdict}{}",
        commands::output::id(alloc.id.as_str(), false),
        told.unwrap_or_default()
    ))
}

fn states(alloc: &AllocStub) -> impl Iterator<Item = (&String, &TaskState)> {
    alloc.task_states.iter().flatten()
}

/// Whether the node has found the allocation healthy, if it has judged it.
fn verdict(alloc: &AllocStub) -> Option<bool> {
    alloc.deployment_status.as_ref()?.healthy
}
