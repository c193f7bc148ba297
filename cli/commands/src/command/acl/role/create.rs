//! `acl role create`: create an ACL role.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::Role;

flags! {
    #[derive(Debug)]
    struct AclRoleCreate {
        general: General,
        fields: super::Fields,
        format: Format,
    }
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
