//! `operator autopilot get-config`: display the autopilot configuration.

use super::AUTOPILOT;
use crate::args::GeneralArgs;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::operator::Autopilot;

pub(super) fn command() -> Command {
    Command::new("get-config", "Display the autopilot configuration", run).arity(Arity::none())
}

async fn run(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let (config, _) = client(&args.general)?
        .get_typed::<Autopilot>(AUTOPILOT, &[])
        .await
        .map_err(|e| Failure::because("Error querying Autopilot configuration", &e))?;
    console.line(view::operator::autopilot(&config));
    Ok(0)
}
