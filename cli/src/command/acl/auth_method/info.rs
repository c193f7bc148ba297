//! `acl auth-method info`: display an ACL auth method.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL auth method", run)
        .usage("[options] <name>")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/auth-method", &args.name);
    send(&args.general, &args.format, Method::Get, &path, "Error reading ACL auth method").await
}
