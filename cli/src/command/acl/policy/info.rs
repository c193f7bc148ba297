//! `acl policy info`: display a policy.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a policy", run).usage("[options] <name>").arity(Arity::one("<policy>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let doing = "Error fetching info on ACL policy";
    ask(&args.general, &args.format, Ask::Get, &at("/v1/acl/policy", &args.name), doing).await
}
