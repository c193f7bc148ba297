//! `acl role info`: display an ACL role.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL role", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/role", &args.name);
    send(&args.general, &args.format, Method::Get, &path, "Error reading ACL role").await
}
