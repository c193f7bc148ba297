//! `acl policy info`: display a policy.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a policy", run).usage("[options] <name>").arity(Arity::one("<policy>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error fetching info on ACL policy";
    send(&args.general, &args.format, Method::Get, &path_to("/v1/acl/policy", &args.name), error_prefix).await
}
