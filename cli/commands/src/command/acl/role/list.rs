//! `acl role list`: list ACL roles.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::Role;

pub(super) fn command() -> Command {
    Command::new("list", "List ACL roles", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let all: Vec<Role> = get(&args.general, "/v1/acl/roles", "Error listing ACL roles").await?;
    show(console, &args.format, &all, view::roles(&all))
}
