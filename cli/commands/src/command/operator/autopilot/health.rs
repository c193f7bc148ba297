//! `operator autopilot health`: display the health of the servers.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::operator::AutopilotHealth as Health;

flags! {
    #[derive(Debug)]
    struct AutopilotHealth {
        general: General,
        /// Output the result in JSON format
        json: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("health", "Display the health of the servers", run).example("-json").arity(Arity::none())
}

async fn run(args: &AutopilotHealth, console: Console) -> Result<u8, Failure> {
    let (health, _) = client(&args.general)?
        .get_typed::<Health>("/v1/operator/autopilot/health", &[])
        .await
        .map_err(|e| Failure::because("Error querying Autopilot health", &e))?;
    if args.json {
        let text = serde_json::to_string(&health);
        console.line(text.map_err(|e| Failure::new(format!("Error formatting the data: {e}")))?);
    } else {
        console.line(view::operator::health(&health));
        for server in health.servers.iter().filter(|server| !server.warning.is_empty()) {
            console.error(format!(
                "Warning: {} is not catching up with the leader: {}.",
                server.name, server.warning
            ));
        }
    }
    Ok(0)
}
