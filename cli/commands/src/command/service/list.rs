//! `service list`: display all registered services.

use super::{LIST_ERROR, NONE};
use crate::args::FormatArgs;
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::services::NamespaceServices;
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("list", "Display all registered services", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let (answer, _) =
        client.get::<Value>("/v1/services", &[]).await.map_err(|e| Failure::because(LIST_ERROR, &e))?;
    let all: Vec<NamespaceServices> = decode(LIST_ERROR, &answer)?;
    if all.is_empty() {
        console.line(NONE);
        return Ok(0);
    }
    match &raw {
        Some(raw) => print_raw(console, raw, &answer),
        None => {
            console.line(view::service::list(&all, client.connection().namespace == "*"));
            Ok(0)
        }
    }
}
