//! `namespace`: interact with namespaces.

mod apply;
mod delete;
mod inspect;
mod list;
pub(super) mod status;

use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::http::{ApiClient, Whole};
use crate::{find, output};
use api::namespaces::Namespace;

const FIND_ERROR: &str = "Error retrieving namespaces";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), status::command(), inspect::command(), apply::command(), delete::command()];
    Command::group("namespace", "Interact with namespaces", subcommands)
        .completes(Completion::Ids(&["namespaces"]))
}

fn table(all: &[Whole<Namespace>]) -> String {
    let mut rows = vec![["Name", "Description"]];
    rows.extend(all.iter().map(|one| [one.name.as_str(), &one.description]));
    output::list(&rows)
}

/// Finds the namespace with this prefix. An exact match wins.
async fn find(client: &ApiClient, prefix: &str) -> Result<Whole<Namespace>, Failure> {
    let (mut all, _) = client
        .get::<Vec<Whole<Namespace>>>("/v1/namespaces", &[("prefix", prefix)])
        .await
        .map_err(|e| Failure::because(FIND_ERROR, &e))?;
    match find::exact_or_only(&all, |one| one.name == prefix) {
        Some(at) => Ok(all.swap_remove(at)),
        None if all.is_empty() => {
            Err(Failure::new(format!("{FIND_ERROR}: Namespace {prefix:?} matched no namespaces")))
        }
        None => Err(Failure::new(format!(
            "Prefix matched multiple namespaces\n\n{}",
            find::first_rows(&table(&all))
        ))),
    }
}
