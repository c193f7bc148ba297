//! `context remove`: forget a saved connection.

use crate::console::{Console, Failure, environment};
use crate::context::{ContextError, Store};
use crate::definition::{Arity, Command, Completion};
use crate::flags;

flags! {
    struct ContextRemove {
        name: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("remove", "Forget a saved connection and its token", run)
        .usage("<name>")
        .note("The token stays valid in the cluster.")
        .example("staging")
        .completes(Completion::Contexts)
        .arity(Arity::one("<name>"))
}

async fn run(args: &ContextRemove, console: Console) -> Result<u8, Failure> {
    let store = Store::of(environment)?;
    if !store.names()?.contains(&args.name) {
        return Err(ContextError::Unknown(args.name.clone()).into());
    }
    store.remove(&args.name)?;
    console.line(format!("Removed the context {:?}.", args.name));
    Ok(0)
}
