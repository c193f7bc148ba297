//! `acl auth-method info`: display an ACL auth method.

use crate::args::NameFormatArgs;
use crate::command::acl::request::{get, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::AuthMethod;

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL auth method", run)
        .usage("[options] <name>")
        .example("sso")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let auth_method: AuthMethod =
        get(&args.general, &path_to(super::PATH, &args.name), "Error reading ACL auth method").await?;
    show(console, &args.format, &auth_method, view::auth_method(&auth_method))
}
