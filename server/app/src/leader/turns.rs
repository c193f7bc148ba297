//! Asks the other regions about the multiregion deployments that are active here, and commits the steps that follow.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use model::codec::decode;
use model::id::{DeploymentId, EvalId};
use model::{Deployment, DeploymentStatus, Job};
use proto::v1::federation_client::FederationClient;
use proto::v1::{RolloutRef, StandingsRequest};
use sorting::Inserted;
use state::{Command, Operation, Standing};
use tokio::sync::watch;

use super::orders::commit;
use crate::App;

const EVERY: Duration = Duration::from_millis(250);
/// How long one region may hold up the rollouts that do not involve it.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);
/// The most rollouts in one question.
const QUESTION_MAX: usize = 2_000;

/// The active deployments that take turns with other regions.
#[derive(Default)]
pub(super) struct Turns(watch::Sender<BTreeSet<DeploymentId>>);

impl Turns {
    pub(super) fn note(&self, deployment: &Deployment) {
        if !deployment.rollout_id.is_nil() {
            let (id, is_active) = (deployment.id, deployment.status.active());
            self.0.send_if_modified(|active| if is_active { active.insert(id) } else { active.remove(&id) });
        }
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<BTreeSet<DeploymentId>> {
        self.0.subscribe()
    }
}

/// Runs until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>, tenure: u64, mut active: watch::Receiver<BTreeSet<DeploymentId>>) {
    loop {
        let Ok(ids) = active.wait_for(|ids| !ids.is_empty()).await.map(|ids| ids.clone()) else { return };
        let state = app.state();
        let with_job = |id: &DeploymentId| {
            let deployment = state.deployment(*id)?;
            Some((deployment.clone(), state.job(&deployment.job_key())?.clone()))
        };
        let rollouts: Vec<_> = ids.iter().filter_map(with_job).collect();
        drop(state);
        let mut blocked = Vec::new();
        for rollouts in rollouts.chunks(QUESTION_MAX) {
            blocked.extend(advance(&app, tenure, rollouts).await);
        }
        *app.leader.failed_elsewhere.lock() = blocked;
        tokio::time::sleep(EVERY).await;
    }
}

/// Returns the deployments that another region's failure keeps blocked.
async fn advance(app: &Arc<App>, tenure: u64, rollouts: &[(Arc<Deployment>, Arc<Job>)]) -> Vec<DeploymentId> {
    let mut by_region: BTreeMap<&str, Vec<&Deployment>> = BTreeMap::new();
    for (deployment, job) in rollouts {
        for region in
            job.multiregion.iter().flat_map(|block| block.names()).filter(|name| *name != job.region)
        {
            by_region.entry(region).or_default().push(deployment);
        }
    }
    let asked: Vec<_> = by_region.iter().map(|(region, deployments)| ask(app, region, deployments)).collect();
    let answers = futures::future::join_all(asked).await;
    let standings: BTreeMap<_, _> = by_region.keys().copied().zip(answers).inserted();
    let mut steps = Vec::new();
    for (deployment, job) in rollouts {
        let standing = |region: &str| standings.get(region)?.get(&deployment.id).copied();
        if let Some(step) = controllers::turns::step(job, deployment, standing) {
            let operation =
                Operation::TakeTurn { tenure, id: deployment.id, step, eval_id: EvalId(app.mint.uuid()) };
            steps.push(commit(app, Command::Operate { operation }));
        }
    }
    futures::future::join_all(steps).await;
    let blocked = rollouts
        .iter()
        .filter(|(deployment, _)| deployment.status == DeploymentStatus::Blocked)
        .map(|(deployment, _)| deployment.id);
    blocked.filter(|id| standings.values().any(|region| region.get(id) == Some(&Standing::Failed))).collect()
}

/// The region's standing in the rollout of each deployment. Empty if it does not answer.
async fn ask(app: &App, region: &str, deployments: &[&Deployment]) -> BTreeMap<DeploymentId, Standing> {
    let rollouts = deployments.iter().map(|deployment| RolloutRef {
        namespace: deployment.namespace.clone(),
        job_id: deployment.job_id.clone(),
        rollout_id: deployment.rollout_id.text(),
    });
    let question = StandingsRequest { region: region.to_owned(), rollouts: rollouts.collect() };
    let call = |mut client: FederationClient<_>| {
        let question = question.clone();
        async move { client.standings(question).await }
    };
    let Ok(Ok((reply, _))) = tokio::time::timeout(ANSWER_LIMIT, app.regions().ask(region, call)).await else {
        return BTreeMap::new();
    };
    let standings: Vec<Standing> = decode(&reply.standings).unwrap_or_default();
    deployments.iter().map(|deployment| deployment.id).zip(standings).inserted()
}
