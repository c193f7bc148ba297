//! `acl role info`: display an ACL role.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL role", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/role", &args.name);
    ask(&args.general, &args.format, Ask::Get, &path, "Error reading ACL role").await
}
