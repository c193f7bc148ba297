//! `job deployments`: list deployments of a job.

use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use crate::{find, view};
use api::deployments::Deployment;
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct JobDeployments {
    #[command(flatten)]
    general: General,
    /// Display the newest one only
    #[arg(long)]
    latest: bool,
    /// Display deployments of earlier jobs of that name too
    #[arg(long)]
    all: bool,
    /// Display full information
    #[arg(long)]
    verbose: bool,
    #[command(flatten)]
    format: Format,
    /// Id or prefix.
    #[arg(hide = true)]
    job: String,
}

pub(super) fn command() -> Command {
    Command::new("deployments", "List deployments of a job", run)
        .usage("[options] <job>")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobDeployments, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let doing = "Error retrieving deployments";
    let what = if args.latest { "deployment" } else { "deployments" };
    let path = format!("/v1/job/{}/{what}", path_segment(&stub.id));
    let all = if args.all { "true" } else { "false" };
    let (answer, _) =
        client.get::<Value>(&path, &[("all", all)]).await.map_err(|e| Failure::because(doing, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    if args.latest {
        let deployment: Option<Deployment> = decode(doing, &answer)?;
        let text = deployment.map(|deployment| view::deployment::whole(console, &deployment, args.verbose));
        console.line(text.unwrap_or_else(|| "No deployment found".to_owned()));
    } else {
        let all: Vec<Deployment> = decode(doing, &answer)?;
        console.line(view::deployment::list(&all, args.verbose));
    }
    Ok(0)
}
