//! `operator gossip keyring generate`: generate a gossip encryption key.

use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// Key length in bytes.
const GOSSIP_KEY: usize = 32;

flags! {
    #[derive(Debug, Default)]
    struct NoFlags {}
}

pub(super) fn command() -> Command {
    Command::new("generate", "Generate a gossip encryption key", run).arity(Arity::none())
}

async fn run(_args: &NoFlags, console: Console) -> Result<u8, Failure> {
    let mut key = [0; GOSSIP_KEY];
    runtime::Mint::random().fill(&mut key);
    console.line(STANDARD.encode(key));
    Ok(0)
}
