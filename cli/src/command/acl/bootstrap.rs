//! `acl bootstrap`: create the initial ACL token.

use crate::args::{Format, General};
use crate::command::shared::passthrough::{Method, send};
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::json;

#[derive(Debug, Args)]
struct AclBootstrap {
    #[command(flatten)]
    general: General,
    #[command(flatten)]
    format: Format,
    /// File with the secret of the token.
    #[arg(hide = true)]
    file: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("bootstrap", "Create the initial ACL token", run)
        .arity(Arity::at_most(1, "This command takes up to one argument"))
}

async fn run(args: &AclBootstrap, _console: Console) -> Result<u8, Failure> {
    let secret = match &args.file {
        None => String::new(),
        Some(file) => {
            spec::text(file).map_err(|why| Failure::new(format!("Error reading provided token: {why}")))?
        }
    };
    let body = json!({ "BootstrapSecret": secret.trim() });
    send(&args.general, &args.format, Method::Put(body), "/v1/acl/bootstrap", "Error bootstrapping").await
}
