//! `server join`: join the agent to other servers.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::{Value, json};

#[derive(Debug, Args)]
struct ServerJoin {
    #[command(flatten)]
    general: General,
    #[arg(hide = true)]
    addresses: Vec<String>,
}

pub(super) fn command() -> Command {
    Command::new("join", "Join the agent to other servers", run)
        .usage("[options] <addr> [<addr>...]")
        .example("10.0.0.1:4647")
        .arity(Arity::at_least(1, "One or more node addresses must be given as arguments"))
}

async fn run(args: &ServerJoin, console: Console) -> Result<u8, Failure> {
    let query: Vec<(&str, &str)> = args.addresses.iter().map(|one| ("address", one.as_str())).collect();
    let (answer, _) = client(&args.general)?
        .put::<_, Value>("/v1/agent/join", &query, &json!(null))
        .await
        .map_err(|e| Failure::because("Error joining", &e))?;
    if let Some(error) = answer["error"].as_str().filter(|error| !error.is_empty()) {
        return Err(Failure::new(format!("Error joining: {error}")));
    }
    console.line(format!("Joined {} servers successfully", answer["num_joined"].as_u64().unwrap_or(0)));
    Ok(0)
}
