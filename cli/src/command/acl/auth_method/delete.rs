//! `acl auth-method delete`: delete an ACL auth method.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL auth method", run)
        .usage("[options] <name>")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/auth-method", &args.name);
    send_plain(&args.general, Method::Delete, &path, "Error deleting ACL auth method").await
}
