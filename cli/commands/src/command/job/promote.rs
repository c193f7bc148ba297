//! `job promote`: promote a job's canaries.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use api::actions::{DeploymentPromoteRequest, DeploymentUpdated};
use api::deployments::Deployment;

flags! {
    #[derive(Debug)]
    struct JobPromote {
        general: General,
        watch: Watch,
        /// Group to promote. May be repeated. Default: all groups
        group: Vec<String> = value("group"),
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("promote", "Promote a job's canaries", run)
        .usage("[options] <job id>")
        .example("web")
        .arity(Arity::one("<job id>"))
}

async fn run(args: &JobPromote, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}/deployment", path_segment(&stub.id));
    let error_prefix = format!("Error retrieving deployments for job {:?}", stub.id);
    let (deployment, _) = client
        .get_typed::<Option<Deployment>>(&path, &[])
        .await
        .map_err(|e| Failure::because(&error_prefix, &e))?;
    let Some(deployment) = deployment else {
        return Err(Failure::new(format!("Job {:?} has no deployment to promote", stub.id)));
    };
    let groups = (!args.group.is_empty()).then(|| args.group.clone());
    let body =
        DeploymentPromoteRequest { deployment_id: deployment.id.clone(), all: groups.is_none(), groups };
    let error_prefix = format!("Error promoting deployment {:?} for job {:?}", deployment.id, stub.id);
    let path = format!("/v1/deployment/promote/{}", deployment.id);
    let (answer, _) = client
        .put::<_, DeploymentUpdated>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because(&error_prefix, &e))?;
    monitor_or_detach(&client, console, &answer.eval_id, "", args.watch, "").await
}
