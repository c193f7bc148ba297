//! `acl auth-method list`: list ACL auth methods.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::AuthMethodStub;

pub(super) fn command() -> Command {
    Command::new("list", "List ACL auth methods", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let all: Vec<AuthMethodStub> =
        get(&args.general, "/v1/acl/auth-methods", "Error listing ACL auth methods").await?;
    show(console, &args.format, &all, view::auth_methods(&all))
}
