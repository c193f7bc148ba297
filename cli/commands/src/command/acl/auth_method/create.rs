//! `acl auth-method create`: create an ACL auth method.

use crate::args::{Format, General};
use crate::command::acl::request::{put, required_flag, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::AuthMethod;

flags! {
    #[derive(Debug)]
    struct AclAuthMethodCreate {
        general: General,
        /// The name of the method
        name: Option<String> = value("name"),
        fields: super::Fields,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create an ACL auth method", run)
        .example("-name=sso -type=OIDC -max-token-ttl=8h -token-locality=local -config=@sso.json")
        .arity(Arity::none())
}

async fn run(args: &AclAuthMethodCreate, console: Console) -> Result<u8, Failure> {
    let name = args.name.clone().unwrap_or_default();
    required_flag(!name.is_empty(), "ACL auth method name", "name")?;
    let method = args.fields.apply(AuthMethod { name, ..AuthMethod::default() })?;
    let method: AuthMethod =
        put(&args.general, super::PATH, &method, "Error creating ACL auth method").await?;
    show(console, &args.format, &method, view::auth_method(&method))
}
