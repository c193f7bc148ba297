//! `acl token update`: update a token.

use crate::args::{Format, General};
use crate::command::acl::request::{get, put, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::Token;

flags! {
    #[derive(Debug)]
    struct AclTokenUpdate {
        general: General,
        fields: super::Fields,
        format: Format,
        /// The accessor ID.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("update", "Update a token", run)
        .usage("[options] <token_accessor_id>")
        .example("-policy=readers be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &AclTokenUpdate, console: Console) -> Result<u8, Failure> {
    let path = path_to(super::PATH, &args.id);
    let old: Token = get(&args.general, &path, "Error fetching token").await?;
    let token = args.fields.apply(old);
    let token: Token = put(&args.general, &path, &token, "Error updating token").await?;
    show(console, &args.format, &token, view::token(&token))
}
