//! `acl auth-method delete`: delete an ACL auth method.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL auth method", run)
        .usage("[options] <name>")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/auth-method", &args.name);
    plainly(&args.general, Ask::Delete, &path, "Error deleting ACL auth method").await
}
