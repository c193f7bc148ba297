//! `login`: sign in with an authentication method.

mod oidc;

use super::acl::request::{get, put, show};
use crate::args::{Format, General};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::acl::{AuthMethodStub, LoginRequest};

const LOGIN_ERROR: &str = "Error performing login";

flags! {
    #[derive(Debug)]
    struct Login {
        general: General,
        /// The authentication method. Default: the cluster's default method
        method: Option<String> = value("name"),
        /// Login token from a third-party identity provider
        login_token: Option<String> = value("token"),
        /// Where this command waits for the browser's return from an OIDC provider. Default: localhost:4649
        oidc_callback_addr: Option<String> = value("addr"),
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("login", "Sign in with an authentication method", run)
        .example("-method=sso")
        .arity(Arity::none())
}

async fn run(args: &Login, console: Console) -> Result<u8, Failure> {
    let methods: Vec<AuthMethodStub> =
        get(&args.general, "/v1/acl/auth-methods", "Error listing ACL auth methods").await?;
    let method = match args.method.as_deref().unwrap_or_default() {
        "" => methods
            .iter()
            .find(|method| method.default)
            .ok_or_else(|| Failure::new("Must specify an auth method name, no default found"))?,
        name => methods
            .iter()
            .find(|method| method.name == name)
            .ok_or_else(|| Failure::new(format!("Error: method {name} not found in the state store. ")))?,
    };
    let token = if method.kind == "OIDC" {
        oidc::login(
            &args.general,
            &method.name,
            args.oidc_callback_addr.as_deref().unwrap_or("localhost:4649"),
            console,
        )
        .await?
    } else {
        let login_token =
            args.login_token.clone().ok_or_else(|| Failure::new("You need to provide a login token."))?;
        put(
            &args.general,
            "/v1/acl/login",
            &LoginRequest { auth_method_name: method.name.clone(), login_token },
            LOGIN_ERROR,
        )
        .await?
    };
    let text = format!(
        "Successfully logged in via {} and {}\n\n{}",
        method.kind,
        method.name,
        view::acl::token(&token)
    );
    show(console, &args.format, &token, text)
}
