//! `acl auth-method update`: update an ACL auth method.

use crate::args::{Format, General};
use crate::command::acl::request::{get, put, required, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::AuthMethod;

flags! {
    #[derive(Debug)]
    struct AclAuthMethodUpdate {
        general: General,
        fields: super::Fields,
        format: Format,
        /// The method's name.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("update", "Update an ACL auth method", run)
        .usage("[options] <acl_auth_method_name>")
        .example("-max-token-ttl=1h sso")
        .arity(Arity::one("<acl_auth_method_name>"))
}

async fn run(args: &AclAuthMethodUpdate, console: Console) -> Result<u8, Failure> {
    required(
        args.fields != super::Fields::default(),
        "Please provide at least one flag to update the ACL auth method",
    )?;
    let path = path_to(super::PATH, &args.id);
    let old: AuthMethod = get(&args.general, &path, "Error when retrieving ACL auth method").await?;
    let method = args.fields.apply(old)?;
    let method: AuthMethod = put(&args.general, &path, &method, "Error updating ACL auth method").await?;
    show(console, &args.format, &method, view::auth_method(&method))
}
