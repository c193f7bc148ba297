//! `deployment`: interact with deployments.

mod fail;
mod list;
mod pause;
mod promote;
mod resume;
pub(super) mod status;
mod unblock;

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Command, Completion};
use crate::flags;
use crate::http::{ApiClient, Whole};
use crate::view;
use api::actions::{DeploymentPauseRequest, DeploymentUnblockRequest, DeploymentUpdated};
use api::deployments::Deployment;
use serde_json::json;

const FIND_ERROR: &str = "Error retrieving deployment";

flags! {
    #[derive(Debug)]
    struct DeploymentAct {
        general: General,
        watch: Watch,
        /// ID or prefix.
        deployment: String = argument(),
    }
}

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        status::command(),
        fail::command(),
        pause::command(),
        resume::command(),
        promote::command(),
        unblock::command(),
    ];
    Command::group("deployment", "Interact with deployments", subcommands)
        .completes(Completion::Ids(&["deployment"]))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Act {
    Fail,
    Pause,
    Resume,
    Unblock,
}

/// Finds the deployment with this prefix.
async fn find(client: &ApiClient, prefix: &str, verbose: bool) -> Result<Whole<Deployment>, Failure> {
    let failed = |e: &_| Failure::because(FIND_ERROR, e);
    let (mut all, _) = client
        .get::<Vec<Whole<Deployment>>>("/v1/deployments", &[("prefix", prefix)])
        .await
        .map_err(|e| failed(&e))?;
    match all.len() {
        0 => {
            // Request the ID directly to get the server's error message.
            let path = format!("/v1/deployment/{}", crate::http::path_segment(prefix));
            client.get(&path, &[]).await.map(|(deployment, _)| deployment).map_err(|e| failed(&e))
        }
        1 => Ok(all.swap_remove(0)),
        _ => {
            let all: Vec<Deployment> = all.iter().map(|one| Deployment::clone(one)).collect();
            let table = crate::find::first_rows(&view::deployment::list(&all, verbose));
            Err(Failure::new(format!("{FIND_ERROR}: Prefix matched multiple deployments\n\n{table}")))
        }
    }
}

async fn act(args: &DeploymentAct, act: Act, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let deployment = find(&client, &args.deployment, args.watch.verbose).await?;
    let client = client.in_namespace(&deployment.namespace);
    let id = &deployment.id;
    let pause = |pause| json!(DeploymentPauseRequest { deployment_id: id.clone(), pause });
    let unblock = || json!(DeploymentUnblockRequest { deployment_id: id.clone() });
    let (verb, path, body, done) = match act {
        Act::Fail => ("failing", "fail", json!({}), "failed"),
        Act::Pause => ("pausing", "pause", pause(true), "paused"),
        Act::Resume => ("resuming", "pause", pause(false), "resumed"),
        Act::Unblock => ("unblocking", "unblock", unblock(), "unblocked"),
    };
    let (answer, _) = client
        .put::<_, DeploymentUpdated>(&format!("/v1/deployment/{path}/{id}"), &[], &body)
        .await
        .map_err(|e| Failure::because(&format!("Error {verb} deployment"), &e))?;
    console.line(format!("Deployment {id:?} {done}"));
    if act == Act::Pause {
        return Ok(0);
    }
    if let Some(version) = answer.reverted_job_version {
        console.line(format!("Auto-reverted to job version {version}"));
        crate::reasons::notices(&client, &deployment.job_id, "revert")
            .await
            .iter()
            .for_each(|text| console.line(text));
    }
    if !args.watch.detach {
        console.line("");
    }
    monitor_or_detach(&client, console, &answer.eval_id, "", args.watch, "").await
}
