//! `acl role delete`: delete an ACL role.

use crate::args::NameArgs;
use crate::command::acl::request::delete;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL role", run)
        .usage("[options] <id>")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    delete(&args.general, &path_to(super::PATH, &args.name), "Error deleting ACL role").await?;
    console.line(format!("ACL role {} successfully deleted", args.name));
    Ok(0)
}
