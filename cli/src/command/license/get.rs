//! `license get`: display the license of the servers.

use crate::args::Plain;
use crate::command::shared::{Raw, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("get", "Display the license of the servers", run).arity(Arity::none())
}

async fn run(args: &Plain, console: Console) -> Result<u8, Failure> {
    let doing = "Error getting license";
    let asked = client(&args.general)?.get::<Value>("/v1/operator/license", &[]).await;
    match asked {
        // An edition without a license answers with nothing.
        Ok((Value::Null, _)) => Err(Failure::new(format!("{doing}: Nomad Enterprise only endpoint"))),
        Ok((license, _)) => print_raw(console, &Raw::Json, &license),
        Err(error) => Err(Failure::because(doing, &error)),
    }
}
