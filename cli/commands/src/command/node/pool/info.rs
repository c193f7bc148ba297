//! `node pool info`: display a node pool.

use super::find;
use crate::args::NameFormatArgs;
use crate::command::shared::{Raw, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;

pub(super) fn command() -> Command {
    Command::new("info", "Display a node pool", run)
        .usage("[options] <node-pool>")
        .example("gpu")
        .arity(Arity::one("<node-pool>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let pool = find(&client(&args.general)?, &args.name, "Error retrieving node pool").await?;
    match &raw {
        Some(Raw::Json) => console.raw_line(view::node_pool::json(&pool)),
        Some(raw) => return print_raw(console, raw, &view::node_pool::value(&pool)),
        None => console.line(view::node_pool::details(&pool, |title| console.heading(title))),
    }
    Ok(0)
}
