//! `operator root keyring remove`: remove an unused root key.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use crate::{find, flags};
use api::keyring::RootKey;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct KeyringRemove {
        general: General,
        /// For Nomad's servers. Drover never removes a key that still encrypts data: run `rotate -full` first
        force: bool,
        /// ID or prefix.
        key: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("remove", "Remove an unused root key", run)
        .usage("[options] <key ID>")
        .example("be072c16")
        .arity(Arity::exactly(1, "This command requires one argument: <key ID>"))
}

async fn run(args: &KeyringRemove, console: Console) -> Result<u8, Failure> {
    let query: &[(&str, &str)] = if args.force { &[("force", "true")] } else { &[] };
    let client = client(&args.general)?;
    // A token that may not list the keys can still give the whole ID.
    let listed = client.get_typed::<Vec<RootKey>>("/v1/operator/keyring/keys", &[]).await;
    let ids = listed.into_iter().flat_map(|(keys, _)| keys).map(|key| key.key_id).collect();
    let id = find::whole_id(&args.key, ids, "keys")?;
    let path = format!("/v1/operator/keyring/key/{}", path_segment(&id));
    client.delete::<Value>(&path, query).await.map_err(|e| Failure::because("error", &e))?;
    console.line(format!("Removed encryption key {id}"));
    Ok(0)
}
