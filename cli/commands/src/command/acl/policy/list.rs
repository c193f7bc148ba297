//! `acl policy list`: list policies.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::PolicyStub;

pub(super) fn command() -> Command {
    Command::new("list", "List policies", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let all: Vec<PolicyStub> = get(&args.general, "/v1/acl/policies", "Error listing ACL policies").await?;
    show(console, &args.format, &all, view::policies(&all))
}
