//! `context add`: verify a cluster and save the connection to it.

use crate::console::{Console, Failure, environment};
use crate::context::discovery::{Draft, urls};
use crate::context::{Context, ContextError, Store, server_name};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::secret::{self, SecretError};
use model::job::defaults::DEFAULT_REGION;
use std::path::{Path, PathBuf};

flags! {
    struct ContextAdd {
        /// The pin of the cluster's CA, as "cluster init" and "cluster ca show" print it
        ca_pin: Option<String> = value("pin"),
        /// The CA of a cluster with its own certificates. The context keeps a copy
        ca_cert: Option<PathBuf> = value("path"),
        /// The name that a server's certificate must have. Default with -ca-cert: server.global.nomad
        tls_server_name: Option<String> = value("name"),
        /// Your certificate, if the cluster requires one. The context keeps the path
        client_cert: Option<PathBuf> = value("path"),
        /// The key of that certificate
        client_key: Option<PathBuf> = value("path"),
        /// Read the ACL token from this file
        token_file: Option<String> = value("path"),
        /// Replace a context of this name that has another token
        force: bool,
        name: String = argument(),
        address: String = argument(),
        token: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("add", "Save a connection and make it the current one", run)
        .usage("[options] <name> <address> [<token>]")
        .note("The address is a server's host, host:port or URL, or a list of them with commas.")
        .note("Without a token, the command asks for one at a terminal, so that it stays out of your shell's history.")
        .note("The token \"-\" is read from standard input. It is sent only after the server has been verified.")
        .example("-ca-cert ca.pem -token-file my.token production 10.0.0.1")
        .arity(Arity::between(2, 3, "This command takes two or three arguments: <name> <address> [<token>]"))
}

async fn run(args: &ContextAdd, console: Console) -> Result<u8, Failure> {
    let (store, name) = (Store::of(environment)?, &args.name);
    if name.parse::<std::net::IpAddr>().is_ok() && !args.address.contains(['.', ':']) {
        let address = &args.address;
        return Err(Failure::new(format!("The name comes before the address. Write: {address} {name}")));
    }
    let context = given(args)?;
    let former_token = match store.read(name) {
        Err(ContextError::Unknown(_)) => Some(String::new()),
        Err(ContextError::Damaged(_)) if args.force => None,
        former => Some(former?.token),
    };
    let loses = |token: &str| former_token.as_deref().is_none_or(|former| ![token, ""].contains(&former));
    if loses(&context.token) && !args.force {
        return Err(ContextError::Exists(name.clone()).into());
    }
    let Draft { context, ca_pem } = verified(args, context).await?;
    let loses_token = loses(&context.token);
    if loses_token {
        // An interruption must not leave the former token with the new CA.
        store.remove(name)?;
    }
    store.save(name, &context, &ca_pem)?;
    store.make_current(name)?;
    console.line(format!("Saved the context {name:?}. Commands now go to {}.", context.urls().join(", ")));
    super::warn_of_overrides(console);
    Ok(0)
}

fn given(args: &ContextAdd) -> Result<Context, ContextError> {
    let token = only_word(secret::words(args.token.as_deref(), args.token_file.as_deref())?)?;
    Ok(Context {
        addresses: urls(&args.address)?,
        client_cert: absolute(args.client_cert.as_deref())?,
        client_key: absolute(args.client_key.as_deref())?,
        token,
        ..Context::default()
    })
}

fn only_word(words: Vec<String>) -> Result<String, SecretError> {
    if words.len() > 1 { Err(SecretError::Several) } else { Ok(words.concat()) }
}

fn absolute(path: Option<&Path>) -> Result<String, ContextError> {
    let Some(path) = path else { return Ok(String::new()) };
    Ok(std::path::absolute(path).map_err(ContextError::file(path))?.display().to_string())
}

async fn verified(args: &ContextAdd, context: Context) -> Result<Draft, ContextError> {
    let mut draft = Draft::new(context);
    match (&args.ca_pin, &args.ca_cert) {
        (Some(_), Some(_)) => return Err(ContextError::PinAndFile),
        (Some(pin), None) => draft.trust_pin(pin).await?,
        (None, Some(file)) => {
            draft.trust_file(file)?;
            draft.context.server_name = server_name(DEFAULT_REGION);
        }
        (None, None) => {}
    }
    if let Some(name) = args.tls_server_name.as_ref().filter(|name| !name.is_empty()) {
        draft.context.server_name.clone_from(name);
    }
    draft.learn().await?;
    if draft.context.token.is_empty() && draft.needs_token().await? {
        let typed = secret::ask("ACL token (hidden; press Enter for none): ")?;
        draft.context.token = only_word(typed.unwrap_or_default())?;
    }
    draft.check_token().await?;
    Ok(draft)
}
