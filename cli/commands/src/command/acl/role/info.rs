//! `acl role info`: display an ACL role.

use crate::args::{Format, General};
use crate::command::acl::request::{get, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::Role;

flags! {
    #[derive(Debug)]
    struct AclRoleInfo {
        general: General,
        /// Take the argument as the role's name
        by_name: bool,
        format: Format,
        /// The role's ID or name.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL role", run)
        .usage("[options] <acl_role_id>")
        .example("-by-name developers")
        .arity(Arity::one("<acl_role_id>"))
}

async fn run(args: &AclRoleInfo, console: Console) -> Result<u8, Failure> {
    let path = path_to(if args.by_name { "/v1/acl/role/name" } else { super::PATH }, &args.id);
    let role: Role = get(&args.general, &path, "Error reading ACL role").await?;
    show(console, &args.format, &role, view::role(&role))
}
