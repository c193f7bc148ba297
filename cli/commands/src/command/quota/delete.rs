//! `quota delete`: delete a quota.

use crate::args::NameArgs;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a quota", run)
        .usage("[options] <quota>")
        .example("small")
        .arity(Arity::one("<quota>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    let path = format!("/v1/quota/{}", path_segment(&args.name));
    let deleted = client(&args.general)?.delete::<Value>(&path, &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting quota", &e))?;
    console.line(format!("Successfully deleted quota {:?}!", args.name));
    Ok(0)
}
