//! `acl policy delete`: delete a policy.

use crate::args::NameArgs;
use crate::command::acl::request::delete;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a policy", run)
        .usage("[options] <name>")
        .example("readers")
        .arity(Arity::one("<policy>"))
}

async fn run(args: &NameArgs, console: Console) -> Result<u8, Failure> {
    delete(&args.general, &path_to(super::PATH, &args.name), "Error deleting ACL policy").await?;
    console.line(format!("Successfully deleted {} policy!", args.name));
    Ok(0)
}
