//! `deployment list`: list all deployments.

use crate::args::{Format, General, Page};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::deployments::Deployment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct DeploymentList {
        general: General,
        page: Page,
        /// Display full information
        verbose: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("list", "List all deployments", run).example("-verbose").arity(Arity::none())
}

async fn run(args: &DeploymentList, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let page = args.page.query();
    let query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let error_prefix = "Error retrieving deployments";
    let (answer, _) = client
        .get::<Value>("/v1/deployments", &query)
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let all: Vec<Deployment> = decode(error_prefix, &answer)?;
    console.line(view::deployment::list(&all, args.verbose));
    Ok(0)
}
