//! `namespace delete`: delete a namespace.

use crate::args::NameArgs;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a namespace", run)
        .usage("[options] <namespace>")
        .example("shop")
        .arity(Arity::one("<namespace>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let path = format!("/v1/namespace/{}", path_segment(&args.name));
    client.delete::<Value>(&path, &[]).await.map_err(|e| Failure::because("Error deleting namespace", &e))?;
    console.line(format!("Successfully deleted namespace {:?}!", args.name));
    Ok(0)
}
