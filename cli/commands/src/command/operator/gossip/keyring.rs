//! `operator gossip keyring`: manage the gossip encryption keys.

mod generate;
mod install;
mod list;
mod remove;
mod use_key;

use crate::args::General;
use crate::command::shared::{Raw, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::Command;
use serde_json::{Value, json};

pub(super) fn command() -> Command {
    let subcommands =
        vec![generate::command(), list::command(), install::command(), use_key::command(), remove::command()];
    Command::group("keyring", "Manage the gossip encryption keys", subcommands)
}

/// Sends a keyring operation to the agent and prints the response.
async fn request(general: &General, action: &str, key: Option<&str>) -> Result<u8, Failure> {
    let (console, client) = (Console::of(general), client(general)?);
    let path = format!("/v1/agent/keyring/{action}");
    let answer = match key {
        None => client.get::<Value>(&path, &[]).await,
        Some(key) => client.put::<_, Value>(&path, &[], &json!({ "Key": key })).await,
    };
    let (answer, _) = answer.map_err(|e| Failure::because("error", &e))?;
    print_raw(console, &Raw::Json, &answer)
}
