//! `operator root keyring remove`: remove an unused root key.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct KeyringRemove {
        general: General,
        /// Remove the key even if data is still encrypted with it
        force: bool,
        /// The key ID.
        key: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("remove", "Remove an unused root key", run)
        .usage("[options] <key ID>")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::exactly(1, "This command requires one argument: <key ID>"))
}

async fn run(args: &KeyringRemove, console: Console) -> Result<u8, Failure> {
    let query: &[(&str, &str)] = if args.force { &[("force", "true")] } else { &[] };
    let path = format!("/v1/operator/keyring/key/{}", path_segment(&args.key));
    client(&args.general)?.delete::<Value>(&path, query).await.map_err(|e| Failure::because("error", &e))?;
    console.line(format!("Removed encryption key {}", args.key));
    Ok(0)
}
