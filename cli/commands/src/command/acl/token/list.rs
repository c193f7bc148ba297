//! `acl token list`: list tokens.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::command::shared::now_ns;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::TokenStub;

pub(super) fn command() -> Command {
    Command::new("list", "List tokens", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let all: Vec<TokenStub> = get(&args.general, "/v1/acl/tokens", "Error listing ACL tokens").await?;
    show(console, &args.format, &all, view::tokens(&all, now_ns()))
}
