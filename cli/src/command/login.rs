//! `login`: sign in with an authentication method.

use crate::args::{Format, General};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct Login {
    #[command(flatten)]
    general: General,
    /// The authentication method. Default: the cluster's default method
    #[arg(long, value_name = "name")]
    method: Option<String>,
    /// Login token from a third-party identity provider
    #[arg(long, value_name = "token")]
    login_token: Option<String>,
    #[command(flatten)]
    format: Format,
}

pub(super) fn command() -> Command {
    Command::new("login", "Sign in with an authentication method", run)
        .usage("[options] [login args]")
        .arity(Arity::none())
}

async fn run(args: &Login, _console: Console) -> Result<u8, Failure> {
    let asked = client(&args.general)?.get::<Value>("/v1/acl/auth-methods", &[]).await;
    asked.map_err(|e| Failure::because("Error listing ACL auth methods", &e))?;
    Err(Failure::new("Signing in is not supported yet"))
}
