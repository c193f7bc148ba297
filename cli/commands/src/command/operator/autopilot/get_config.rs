//! `operator autopilot get-config`: display the autopilot configuration.

use super::AUTOPILOT;
use crate::args::FormatArgs;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::Whole;
use crate::view;
use api::operator::Autopilot;

pub(super) fn command() -> Command {
    Command::new("get-config", "Display the autopilot configuration", run)
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let (config, _) = client(&args.general)?
        .get::<Whole<Autopilot>>(AUTOPILOT, &[])
        .await
        .map_err(|e| Failure::because("Error querying Autopilot configuration", &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &config);
    }
    console.line(view::operator::autopilot(&config));
    Ok(0)
}
