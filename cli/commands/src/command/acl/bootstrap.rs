//! `acl bootstrap`: create the initial ACL token.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::{BootstrapRequest, Token};

flags! {
    #[derive(Debug)]
    struct AclBootstrap {
        general: General,
        format: Format,
        /// File with the secret of the token.
        file: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("bootstrap", "Create the initial ACL token", run)
        .usage("[options] [<file with the secret>]")
        .example("-json")
        .arity(Arity::at_most(1, "This command takes up to one argument"))
}

async fn run(args: &AclBootstrap, console: Console) -> Result<u8, Failure> {
    let secret = match &args.file {
        None => String::new(),
        Some(file) => {
            spec::text(file).map_err(|why| Failure::new(format!("Error reading provided token: {why}")))?
        }
    };
    if args.file.is_some() && secret.trim().is_empty() {
        console.error("Warning: The file with the secret is empty, so the servers choose one.");
    }
    let body = BootstrapRequest { bootstrap_secret: secret.trim().to_owned() };
    // A mistake in the flags must not cost the only bootstrap.
    crate::command::shared::raw(&args.format)?;
    let token: Token = put(&args.general, "/v1/acl/bootstrap", &body, "Error bootstrapping").await?;
    show(console, &args.format, &token, view::token(&token))
        .inspect_err(|_| console.line(view::token(&token)))
}
