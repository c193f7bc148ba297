//! `acl role delete`: delete an ACL role.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL role", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/role", &args.name);
    plainly(&args.general, Ask::Delete, &path, "Error deleting ACL role").await
}
