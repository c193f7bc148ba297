//! `node pool delete`: delete a node pool.

use crate::args::NameArgs;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a node pool", run)
        .usage("[options] <node-pool>")
        .example("gpu")
        .arity(Arity::one("<node-pool>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    let path = format!("/v1/node/pool/{}", path_segment(&args.name));
    let client = client(&args.general)?;
    client.delete::<Value>(&path, &[]).await.map_err(|e| Failure::because("Error deleting node pool", &e))?;
    console.line(format!("Successfully deleted node pool {:?}!", args.name));
    Ok(0)
}
