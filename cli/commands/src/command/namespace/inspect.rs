//! `namespace inspect`: inspect a namespace.

use super::find;
use crate::args::{Format, General};
use crate::command::shared::{Raw, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;

flags! {
    #[derive(Debug)]
    struct NamespaceInspect {
        general: General,
        /// Format the result with a Go template
        t: Option<String> = value("template"),
        /// Name or prefix.
        name: String = argument(),
    }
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
