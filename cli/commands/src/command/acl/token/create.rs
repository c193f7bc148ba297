//! `acl token create`: create a token.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::command::shared::{spec, usage_error};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use crate::http::path_segment;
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
        /// Give a client token this accessor ID, and the secret ID that the file has
        accessor: Option<String> = value("uuid"),
        /// File with the secret; `-` is standard input.
        file: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create a token", run)
        .example("-name=ci -policy=deployers -ttl=8h")
        .usage("[options]\n[options] -accessor=<uuid> <file with the secret>")
        .completes(Completion::Files)
        .arity(Arity::at_most(1, "This command takes up to one argument"))
}

async fn run(args: &AclTokenCreate, console: Console) -> Result<u8, Failure> {
    let ttl_ns = args.ttl.as_deref().filter(|ttl| !ttl.is_empty()).map_or(Ok(0), model::go_duration::parse);
    let ttl_ns =
        ttl_ns.map_err(|why| Failure::new(format!("Failed to parse TTL as time duration: {why}")))?;
    let (path, accessor_id, secret_id) = match (&args.accessor, &args.file) {
        (None, None) => (super::PATH.to_owned(), String::new(), String::new()),
        (Some(id), Some(file)) if !id.is_empty() => {
            (format!("{}/{}", super::PATH, path_segment(id)), id.clone(), secret(file)?)
        }
        _ => {
            return Err(usage_error(
                "acl token create",
                "-accessor and the file with the secret need each other",
            ));
        }
    };
    if !accessor_id.is_empty() {
        // The API has one request for an upload and an update.
        match client(&args.general)?.get_typed::<Token>(&path, &[]).await {
            Err(error) if error.is_not_found() => {}
            Err(error) => return Err(Failure::because("Error creating token", &error)),
            Ok(_) => return Err(Failure::new("Error creating token: its accessor ID is taken")),
        }
    }
    let token = args.fields.apply(Token {
        accessor_id,
        secret_id,
        kind: "client".to_owned(),
        global: args.global,
        expiration_ttl: OptionalDuration(ttl_ns),
        ..Token::default()
    });
    let token: Token = put(&args.general, &path, &token, "Error creating token").await?;
    show(console, &args.format, &token, view::token(&token))
}

/// Without a secret, the request would update a token that has this accessor ID.
fn secret(file: &str) -> Result<String, Failure> {
    let failed = |why: &str| Failure::new(format!("Error reading the secret: {why}"));
    match spec::text(file).map_err(|why| failed(&why))?.trim() {
        "" => Err(failed("it is empty")),
        secret => Ok(secret.to_owned()),
    }
}
