//! `deployment status`: display the status of a deployment.

use super::find;
use crate::args::{Format, General};
use crate::command::shared::{decode, multiregion, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::deployments::Deployment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    pub(crate) struct DeploymentStatus {
        pub(crate) general: General,
        /// Display full information
        pub(crate) verbose: bool,
        /// Watch the deployment until it ends
        pub(crate) monitor: bool,
        /// Accepted for compatibility; has no effect
        pub(crate) _wait: Option<String> = value("duration"),
        pub(crate) format: Format,
        /// ID or prefix.
        pub(crate) deployment: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of a deployment", run)
        .usage("[options] [<deployment id>]")
        .example("-monitor 6c9aa227")
        .arity(Arity::at_most(1, "This command takes one argument: <deployment id>"))
}

pub(crate) async fn run(args: &DeploymentStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let Some(prefix) = &args.deployment else {
        let (answer, _) = client
            .get::<Value>("/v1/deployments", &[])
            .await
            .map_err(|e| Failure::because("Error retrieving deployments", &e))?;
        if let Some(raw) = &raw {
            return print_raw(console, raw, &answer);
        }
        let all: Vec<Deployment> = decode("Error retrieving deployments", &answer)?;
        console.line(view::deployment::list(&all, args.verbose));
        return Ok(0);
    };
    let deployment = find(&client, prefix, args.verbose).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &deployment);
    }
    if args.monitor {
        let client = client.in_namespace(&deployment.namespace);
        let well = crate::monitor::deployment(&client, console, &deployment.id, args.verbose).await?;
        return Ok(u8::from(!well));
    }
    let regions = multiregion::deployments(&client, &deployment).await;
    console.line(view::deployment::details(console, &deployment, &regions, args.verbose));
    Ok(0)
}
