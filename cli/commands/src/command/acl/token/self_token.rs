//! `acl token self`: display the current token.

use crate::args::{Format, FormatArgs};
use crate::command::acl::request::{get, required, show};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::Token;

pub(super) fn command() -> Command {
    Command::new("self", "Display the current token", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let has_token = !client(&args.general)?.connection().token.is_empty();
    required(has_token, "No token present in the environment or set via the CLI flag")?;
    let token: Token = get(&args.general, "/v1/acl/token/self", "Error fetching self token").await?;
    // With ACLs off, the first release printed the placeholder as JSON.
    let json = args.format.json || args.format.is_text() && token.accessor_id == "acls-disabled";
    show(console, &Format { json, ..args.format.clone() }, &token, view::token(&token))
}
