//! `var purge`: permanently delete a variable.

use super::{one_namespace, path_of, trimmed};
use crate::args::General;
use crate::command::shared::parse_index;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::HttpError;
use crate::{output, view};
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct VarPurge {
    #[command(flatten)]
    general: General,
    /// Delete only if the variable's modify index is this one
    #[arg(long, value_name = "index")]
    check_index: Option<String>,
    /// Where the variable lies.
    #[arg(hide = true)]
    path: String,
}

pub(super) fn command() -> Command {
    Command::new("purge", "Permanently delete a variable", run)
        .usage("[options] <path>")
        .arity(Arity::one("<path>"))
}

async fn run(args: &VarPurge, console: Console) -> Result<u8, Failure> {
    let check = args.check_index.as_deref().filter(|text| !text.is_empty());
    let check = check.map(|text| parse_index("check-index", text)).transpose()?;
    let client = client(&args.general)?;
    one_namespace(&client)?;
    let cas = check.map(|index| index.to_string());
    let query: Vec<_> = cas.iter().map(|index| ("cas", index.as_str())).collect();
    let path = trimmed(&args.path);
    client
        .delete::<Value>(&path_of(path), &query)
        .await
        .map_err(|error| conflict_or("Error purging variable", check.unwrap_or(0), &error))?;
    console.line(format!("Successfully purged variable {path:?}!"));
    Ok(0)
}

/// What a write that was refused says: somebody else was faster, or the server's error.
pub(super) fn conflict_or(doing: &str, given: u64, error: &HttpError) -> Failure {
    let conflict = error.said(409).and_then(|body| serde_json::from_str::<Value>(body).ok());
    match conflict {
        // Servers show a locked variable with the index 0. Where that is the index given, only the lock can conflict.
        Some(stored) if given == 0 && stored["ModifyIndex"] == 0 => Failure::new(format!(
            "{doing}: the variable is locked; only the holder of the lock can change it until the lock is released or expires"
        )),
        Some(stored) => {
            let number = |name: &str| stored[name].as_i64().unwrap_or(0);
            let changed = output::absolute(number("ModifyTime"));
            Failure::new(view::var::conflict(given, number("ModifyIndex"), &changed))
        }
        None => Failure::because(doing, error),
    }
}
