//! `operator root keyring list`: list the root keys.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::keyring::RootKey;

flags! {
    #[derive(Debug)]
    struct KeyringList {
        general: General,
        /// Display full information
        verbose: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("list", "List the root keys", run)
        .example("-verbose")
        .arity(Arity::exactly(0, "This command requires no arguments."))
}

async fn run(args: &KeyringList, console: Console) -> Result<u8, Failure> {
    let (keys, _) = client(&args.general)?
        .get_typed::<Vec<RootKey>>("/v1/operator/keyring/keys", &[])
        .await
        .map_err(|e| Failure::because("error", &e))?;
    console.line(view::operator::keys(&keys, args.verbose));
    Ok(0)
}
