//! `acl role update`: update an ACL role.

use crate::args::{Format, General};
use crate::command::acl::request::{get, put, show};
use crate::command::shared::passthrough::path_to;
use crate::command::shared::usage_error;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::Role;

flags! {
    #[derive(Debug)]
    struct AclRoleUpdate {
        general: General,
        fields: super::Fields,
        format: Format,
        /// Replace the role instead of adding to it
        no_merge: bool,
        /// The role's ID.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("update", "Update an ACL role", run)
        .usage("[options] <acl_role_id>")
        .example("-policy=deployers be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &AclRoleUpdate, console: Console) -> Result<u8, Failure> {
    if args.fields == super::Fields::default() {
        return Err(usage_error(
            "acl role update",
            "Please provide at least one flag to update the ACL role",
        ));
    }
    let path = path_to(super::PATH, &args.id);
    let old: Role = get(&args.general, &path, "Error when retrieving ACL role").await?;
    let role = args.fields.apply(if args.no_merge { Role { id: old.id, ..Role::default() } } else { old })?;
    let role: Role = put(&args.general, &path, &role, "Error updating ACL role").await?;
    show(console, &args.format, &role, view::role(&role))
}
