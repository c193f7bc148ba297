//! `acl binding-rule delete`: delete an ACL binding rule.

use crate::args::NameArgs;
use crate::command::acl::request::delete;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL binding rule", run)
        .usage("[options] <id>")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    delete(&args.general, &path_to(super::PATH, &args.name), "Error deleting ACL binding rule").await?;
    console.line(format!("ACL binding rule {} successfully deleted", args.name));
    Ok(0)
}
