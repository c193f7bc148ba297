//! `namespace`: interact with namespaces.

mod apply;
mod delete;
mod inspect;
mod list;
pub(super) mod status;

use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::http::ApiClient;
use crate::{find, output};
use serde_json::Value;

const FIND_ERROR: &str = "Error retrieving namespaces";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), status::command(), inspect::command(), apply::command(), delete::command()];
    Command::group("namespace", "Interact with namespaces", subcommands)
        .completes(Completion::Ids(&["namespaces"]))
}

fn table(all: &[Value]) -> String {
    let mut rows = vec![["Name", "Description"].map(str::to_owned)];
    let text = |one: &Value, name: &str| one[name].as_str().unwrap_or_default().to_owned();
    rows.extend(all.iter().map(|one| [text(one, "Name"), text(one, "Description")]));
    output::list(&rows)
}

/// Finds the namespace with this prefix. An exact match wins.
async fn find(client: &ApiClient, prefix: &str) -> Result<Value, Failure> {
    let (mut all, _) = client
        .get::<Vec<Value>>("/v1/namespaces", &[("prefix", prefix)])
        .await
        .map_err(|e| Failure::because(FIND_ERROR, &e))?;
    match find::exact_or_only(&all, |one| one["Name"].as_str() == Some(prefix)) {
        Some(at) => Ok(all.swap_remove(at)),
        None if all.is_empty() => {
            Err(Failure::new(format!("{FIND_ERROR}: Namespace {prefix:?} matched no namespaces")))
        }
        None => Err(Failure::new(format!("Prefix matched multiple namespaces\n\n{}", table(&all)))),
    }
}
