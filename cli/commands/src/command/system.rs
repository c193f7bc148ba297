//! `system`: run cluster maintenance tasks.

mod gc;
mod reconcile;

use crate::args::GeneralArgs;
use crate::console::{Failure, client};
use crate::definition::Command;
use serde_json::{Value, json};

pub(super) fn command() -> Command {
    let subcommands = vec![gc::command(), reconcile::command()];
    Command::group("system", "Run cluster maintenance tasks", subcommands)
}

async fn put(args: &GeneralArgs, path: &str, error_prefix: &str) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    client.put::<_, Value>(path, &[], &json!({})).await.map_err(|e| Failure::because(error_prefix, &e))?;
    Ok(0)
}
