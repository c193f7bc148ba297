//! `volume`: interact with volumes.

mod claim;
mod create;
mod csi;
mod delete;
mod deregister;
mod detach;
mod file;
mod host;
mod init;
mod register;
mod snapshot;
mod status;
mod writers;

use crate::definition::Command;
use crate::http::ApiClient;
use serde::de::DeserializeOwned;

pub(super) fn command() -> Command {
    let subcommands = vec![
        status::command(),
        deregister::command(),
        create::command(),
        register::command(),
        delete::command(),
        init::command(),
        claim::command(),
        detach::command(),
        snapshot::command(),
    ];
    Command::group("volume", "Interact with volumes", subcommands).usage("<subcommand> [options]")
}

async fn volumes<T: DeserializeOwned>(
    client: &ApiClient,
    kind: &str,
    prefix: &str,
    more: &[(&str, String)],
) -> Result<Vec<T>, crate::http::HttpError> {
    let mut query = vec![("type", kind)];
    query.extend(more.iter().map(|(name, value)| (*name, value.as_str())));
    if !prefix.is_empty() {
        query.push(("prefix", prefix));
    }
    client.get_typed("/v1/volumes", &query).await.map(|(found, _)| found)
}
