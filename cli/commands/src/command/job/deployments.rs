//! `job deployments`: list deployments of a job.

use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use crate::{find, view};
use api::deployments::Deployment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct JobDeployments {
        general: General,
        /// Display only the latest deployment
        latest: bool,
        /// Include deployments of earlier jobs with the same ID
        all: bool,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("deployments", "List deployments of a job", run)
        .usage("[options] <job>")
        .example("-latest web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobDeployments, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let error_prefix = "Error retrieving deployments";
    let what = if args.latest { "deployment" } else { "deployments" };
    let path = format!("/v1/job/{}/{what}", path_segment(&stub.id));
    let all = if args.all { "true" } else { "false" };
    let (answer, _) =
        client.get::<Value>(&path, &[("all", all)]).await.map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    if args.latest {
        let deployment: Option<Deployment> = decode(error_prefix, &answer)?;
        let text =
            deployment.map(|deployment| view::deployment::details(console, &deployment, &[], args.verbose));
        console.line(text.unwrap_or_else(|| "No deployment found".to_owned()));
    } else {
        let all: Vec<Deployment> = decode(error_prefix, &answer)?;
        console.line(view::deployment::list(&all, args.verbose));
    }
    Ok(0)
}
