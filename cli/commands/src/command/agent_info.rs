//! `agent-info`: display status information about an agent.

use crate::args::{Format, General};
use crate::command::shared::{agent_self, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;

flags! {
    #[derive(Debug)]
    struct AgentInfo {
        general: General,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("agent-info", "Display status information about an agent", run)
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &AgentInfo, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let agent = agent_self(&client(&args.general)?).await?;
    match &raw {
        Some(raw) => print_raw(console, raw, &agent),
        None => {
            console.line(view::operator::agent(&agent.stats));
            Ok(0)
        }
    }
}
