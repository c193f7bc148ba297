//! `sentinel delete`: delete a policy.

use crate::args::NameArgs;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a policy", run)
        .usage("[options] <name>")
        .example("limits")
        .arity(Arity::one("<policy>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    let deleted = client(&args.general)?.delete::<Value>(&path_to(super::PATH, &args.name), &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting Sentinel policy", &e))?;
    console.line(format!("Successfully deleted {:?} Sentinel policy!", args.name));
    Ok(0)
}
