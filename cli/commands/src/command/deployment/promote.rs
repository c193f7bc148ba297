//! `deployment promote`: promote the canaries of a deployment.

use super::find;
use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::actions::{DeploymentPromoteRequest, DeploymentUpdated};

flags! {
    #[derive(Debug)]
    struct DeploymentPromote {
        general: General,
        watch: Watch,
        /// Group to promote. May be repeated. Default: all groups
        group: Vec<String> = value("group"),
        /// ID or prefix.
        deployment: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("promote", "Promote the canaries of a deployment", run)
        .usage("[options] <deployment id>")
        .example("-group=api 6c9aa227")
        .arity(Arity::one("<deployment id>"))
}

async fn run(args: &DeploymentPromote, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let deployment = find(&client, &args.deployment, args.watch.verbose).await?;
    let client = client.in_namespace(&deployment.namespace);
    let groups = (!args.group.is_empty()).then(|| args.group.clone());
    let body =
        DeploymentPromoteRequest { deployment_id: deployment.id.clone(), all: groups.is_none(), groups };
    let path = format!("/v1/deployment/promote/{}", deployment.id);
    let (answer, _) = client
        .put::<_, DeploymentUpdated>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because("Error promoting deployment", &e))?;
    monitor_or_detach(&client, console, &answer.eval_id, "", args.watch, "").await
}
