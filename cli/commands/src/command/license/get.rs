//! `license get`: display the license of the servers.

use crate::args::GeneralArgs;
use crate::command::shared::{Raw, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("get", "Display the license of the servers", run)
        .note("Drover has no license key, so this command reports an error.")
        .arity(Arity::none())
}

async fn run(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error getting license";
    let asked = client(&args.general)?.get::<Value>("/v1/operator/license", &[]).await;
    match asked {
        // A server without a license returns an empty body.
        Ok((Value::Null, _)) => Err(Failure::new(format!("{error_prefix}: Nomad Enterprise only endpoint"))),
        Ok((license, _)) => print_raw(console, &Raw::Json, &license),
        Err(error) => Err(Failure::because(error_prefix, &error)),
    }
}
