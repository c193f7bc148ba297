//! `acl auth-method delete`: delete an ACL auth method.

use crate::args::NameArgs;
use crate::command::acl::request::delete;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL auth method", run)
        .usage("[options] <name>")
        .example("sso")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    delete(&args.general, &path_to(super::PATH, &args.name), "Error deleting ACL auth method").await?;
    console.line(format!("ACL auth method {} successfully deleted", args.name));
    Ok(0)
}
