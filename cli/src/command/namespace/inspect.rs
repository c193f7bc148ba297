//! `namespace inspect`: inspect a namespace.

use super::find;
use crate::args::{Format, General};
use crate::command::shared::{Raw, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct NamespaceInspect {
    #[command(flatten)]
    general: General,
    /// Format the result with a Go template
    #[arg(long, value_name = "template")]
    t: Option<String>,
    /// Name or prefix.
    #[arg(hide = true)]
    name: String,
}

pub(super) fn command() -> Command {
    Command::new("inspect", "Inspect a namespace", run)
        .usage("[options] <namespace>")
        .example("shop")
        .arity(Arity::one("<namespace>"))
}

async fn run(args: &NamespaceInspect, console: Console) -> Result<u8, Failure> {
    let raw = raw(&Format { json: false, t: args.t.clone() })?.unwrap_or(Raw::Json);
    let namespace = find(&client(&args.general)?, &args.name).await?;
    print_raw(console, &raw, &namespace)
}
