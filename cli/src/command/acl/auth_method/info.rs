//! `acl auth-method info`: display an ACL auth method.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL auth method", run)
        .usage("[options] <name>")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/auth-method", &args.name);
    ask(&args.general, &args.format, Ask::Get, &path, "Error reading ACL auth method").await
}
