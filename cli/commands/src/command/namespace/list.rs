//! `namespace list`: list namespaces.

use super::{FIND_ERROR, table};
use crate::args::FormatArgs;
use crate::command::shared::{print_typed, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::Whole;
use api::namespaces::Namespace;

pub(super) fn command() -> Command {
    Command::new("list", "List namespaces", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let (answer, _) = client
        .get::<Vec<Whole<Namespace>>>("/v1/namespaces", &[])
        .await
        .map_err(|e| Failure::because(FIND_ERROR, &e))?;
    match &raw {
        Some(raw) => print_typed(console, raw, &answer, "[]*api.Namespace"),
        None => {
            console.line(table(&answer));
            Ok(0)
        }
    }
}
