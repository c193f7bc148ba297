//! `context list`: list the saved connections, without their tokens.

use crate::console::{Console, Failure, environment};
use crate::context::Store;
use crate::definition::{Arity, Command};
use crate::{flags, output};

flags! {
    struct ContextList {}
}

pub(super) fn command() -> Command {
    Command::new("list", "List the saved connections", run).usage("").arity(Arity::none())
}

async fn run(_: &ContextList, console: Console) -> Result<u8, Failure> {
    let store = Store::of(environment)?;
    let in_use = store.in_use(None)?;
    let mut rows = vec![["Name", "Current", "Addresses"].map(str::to_owned)];
    for name in store.names()? {
        let addresses =
            store.read(&name).map_or_else(|error| error.to_string(), |saved| saved.urls().join(","));
        let is_current = in_use.as_ref() == Some(&name);
        rows.push([name, is_current.to_string(), addresses]);
    }
    console.line(if rows.len() == 1 { "No contexts found".to_owned() } else { output::list(&rows) });
    super::warn_of_overrides(console);
    Ok(0)
}
