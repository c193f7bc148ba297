//! `acl role delete`: delete an ACL role.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL role", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/role", &args.name);
    send_plain(&args.general, Method::Delete, &path, "Error deleting ACL role").await
}
