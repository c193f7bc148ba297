//! `acl token create`: create a token.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::Token;
use api::time::OptionalDuration;

flags! {
    #[derive(Debug)]
    struct AclTokenCreate {
        general: General,
        fields: super::Fields,
        format: Format,
        /// Mark the token as valid in all regions
        global: bool,
        /// The lifetime, such as "8h". Default: the token never expires
        ttl: Option<String> = value("duration"),
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create a token", run)
        .example("-name=ci -policy=deployers -ttl=8h")
        .arity(Arity::none())
}

async fn run(args: &AclTokenCreate, console: Console) -> Result<u8, Failure> {
    let ttl_ns = args.ttl.as_deref().filter(|ttl| !ttl.is_empty()).map_or(Ok(0), model::go_duration::parse);
    let ttl_ns =
        ttl_ns.map_err(|why| Failure::new(format!("Failed to parse TTL as time duration: {why}")))?;
    let token = args.fields.apply(Token {
        kind: "client".to_owned(),
        global: args.global,
        expiration_ttl: OptionalDuration(ttl_ns),
        ..Token::default()
    });
    let token: Token = put(&args.general, super::PATH, &token, "Error creating token").await?;
    show(console, &args.format, &token, view::token(&token))
}
