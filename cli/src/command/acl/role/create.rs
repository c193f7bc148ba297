//! `acl role create`: create an ACL role.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::Role;
use clap::Args;

#[derive(Debug, Args)]
struct AclRoleCreate {
    #[command(flatten)]
    general: General,
    #[command(flatten)]
    fields: super::Fields,
    #[command(flatten)]
    format: Format,
}

pub(super) fn command() -> Command {
    Command::new("create", "Create an ACL role", run)
        .example("-name=developers -policy=readers")
        .arity(Arity::none())
}

async fn run(args: &AclRoleCreate, console: Console) -> Result<u8, Failure> {
    let role = args.fields.apply(Role::default())?;
    let role: Role = put(&args.general, super::PATH, &role, "Error creating ACL role").await?;
    show(console, &args.format, &role, view::role(&role))
}
