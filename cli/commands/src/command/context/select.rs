//! `context use`: choose the current context.

use crate::console::{Console, Failure, environment};
use crate::context::{NONE, Store};
use crate::definition::{Arity, Command, Completion};
use crate::flags;

flags! {
    struct ContextUse {
        name: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("use", "Choose the context of later commands", run)
        .usage("<name>")
        .note("After \"none\", commands go to the agent on this machine again.")
        .example("production")
        .completes(Completion::Contexts)
        .arity(Arity::one("<name>"))
}

async fn run(args: &ContextUse, console: Console) -> Result<u8, Failure> {
    Store::of(environment)?.make_current(&args.name)?;
    console.line(match args.name.as_str() {
        NONE => "Commands now use no context.".to_owned(),
        name => format!("Commands now use the context {name:?}."),
    });
    super::warn_of_overrides(console);
    Ok(0)
}
