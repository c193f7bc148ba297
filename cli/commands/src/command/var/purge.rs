//! `var purge`: permanently delete a variable.

use super::{conflict_or, one_namespace, path_of, trimmed};
use crate::args::General;
use crate::command::shared::parse_index;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct VarPurge {
        general: General,
        /// Delete the variable only if its modify index matches
        check_index: Option<String> = value("index"),
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("purge", "Permanently delete a variable", run)
        .usage("[options] <path>")
        .example("nomad/jobs/web")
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
