//! `acl auth-method`: interact with authentication methods.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::command::acl::request::required;
use crate::command::shared::{keys, spec};
use crate::console::Failure;
use crate::definition::Command;
use crate::flags;
use api::acl::AuthMethod;
use api::time::OptionalDuration;

const PATH: &str = "/v1/acl/auth-method";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), info::command(), delete::command(), create::command(), update::command()];
    Command::group("auth-method", "Interact with authentication methods", subcommands)
}

flags! {
    /// The flags that `create` and `update` share.
    #[derive(Debug, Default, PartialEq)]
    struct Fields {
        /// "OIDC" or "JWT"
        kind: Option<String> = named("type").value("type"),
        /// The lifetime of the tokens that a login creates
        max_token_ttl: Option<String> = value("duration"),
        /// "local" or "global"
        token_locality: Option<String> = value("locality"),
        /// The name of those tokens. Default: ${auth_method_type}-${auth_method_name}
        token_name_format: Option<String> = value("format"),
        /// Use this method when a login names none
        default: Option<bool>,
        /// The configuration in JSON, or @file, or - for standard input
        config: Option<String> = value("json"),
    }
}

impl Fields {
    /// Overwrites what the flags give.
    fn apply(&self, old: AuthMethod) -> Result<AuthMethod, Failure> {
        let ttl_ns = self.max_token_ttl.as_deref().map_or(Ok(old.max_token_ttl.0), model::go_duration::parse);
        let ttl_ns = ttl_ns.map_err(|why| Failure::new(format!("Invalid -max-token-ttl: {why}")))?;
        let method = AuthMethod {
            kind: self.kind.as_ref().unwrap_or(&old.kind).to_uppercase(),
            max_token_ttl: OptionalDuration(ttl_ns),
            token_locality: self.token_locality.clone().unwrap_or(old.token_locality),
            token_name_format: self.token_name_format.clone().unwrap_or(old.token_name_format),
            default: self.default.unwrap_or(old.default),
            config: self.config.as_deref().map(read_config).transpose()?.or(old.config),
            ..old
        };
        required(
            ["local", "global"].contains(&method.token_locality.as_str()),
            "Token locality must be set to either 'local' or 'global'",
        )?;
        required(
            ttl_ns > 0,
            "Max token TTL must be set to a value between min and max TTL configured for the server.",
        )?;
        required(
            ["OIDC", "JWT"].contains(&method.kind.as_str()),
            "ACL auth method type must be set to 'OIDC' or 'JWT'",
        )?;
        required(method.config.is_some(), "Must provide ACL auth method config in JSON format")?;
        Ok(method)
    }
}

fn read_config(flag: &str) -> Result<api::acl::AuthMethodConfig, Failure> {
    let file = flag.strip_prefix('@').or((flag == "-").then_some(flag));
    let text = file.map_or_else(|| Ok(flag.to_owned()), spec::text);
    let text = text.map_err(|why| Failure::new(format!("Error loading configuration: {why}")))?;
    keys::from_json::<api::acl::AuthMethodConfig>(&text)
        .and_then(|written| api::json::from_value(&written).map_err(|error| error.to_string()))
        .map_err(|why| Failure::new(format!("Unable to parse config: {why}")))
}
