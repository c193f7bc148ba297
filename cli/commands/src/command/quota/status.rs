//! `quota status`: display the usage of a quota.

use crate::args::NameFormatArgs;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{output, view};

pub(super) fn command() -> Command {
    Command::new("status", "Display the usage of a quota", run)
        .usage("[options] <quota>")
        .example("small")
        .arity(Arity::one("<quota>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let (quota, usage) = super::find(&client(&args.general)?, &args.name).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &quota);
    }
    let limits = quota.limits.as_ref().map_or(0, Vec::len).to_string();
    console.line(output::key_values(&[
        ("Name", &quota.name),
        ("Description", &quota.description),
        ("Limits", &limits),
    ]));
    view::quota::print_limits(console, &quota, &usage);
    Ok(0)
}
