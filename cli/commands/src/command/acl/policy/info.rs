//! `acl policy info`: display a policy.

use crate::args::NameFormatArgs;
use crate::command::acl::request::{get, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::Policy;

pub(super) fn command() -> Command {
    Command::new("info", "Display a policy", run)
        .usage("[options] <name>")
        .example("readers")
        .arity(Arity::one("<policy>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let policy: Policy =
        get(&args.general, &path_to(super::PATH, &args.name), "Error fetching info on ACL policy").await?;
    show(console, &args.format, &policy, view::policy(&policy))
}
