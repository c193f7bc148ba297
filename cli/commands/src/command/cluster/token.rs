//! `cluster token`: create, list and revoke join tokens.

use api::machines::JoinToken;
use model::shell::drover;
use serde_json::{Value, json};

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::Whole;
use crate::{flags, output};

flags! {
    #[derive(Debug)]
    struct TokenCreate {
        general: General,
        /// What the machine becomes: node, server or both. Default: node
        role: Option<String> = value("role"),
        /// The pool of the machine's node. Default: default
        node_pool: Option<String> = value("pool"),
        /// How long the token is valid. Default: 1h
        ttl: Option<String> = value("duration"),
        /// How many nodes may join with it; 0 allows any number. Default: 1
        uses: Option<u32> = value("number"),
        /// Remove its machines when their nodes have been garbage-collected, as in an autoscaling group
        ephemeral: bool,
        /// Print only the token
        quiet: bool,
        format: Format,
    }
}

flags! {
    #[derive(Debug)]
    struct TokenList {
        general: General,
        format: Format,
    }
}

flags! {
    #[derive(Debug)]
    struct TokenRevoke {
        general: General,
        /// As `cluster token list` shows it.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    let commands = vec![
        Command::new("create", "Create a join token", create)
            .example("-role=node -uses=0 -ttl=8760h")
            .arity(Arity::none()),
        Command::new("list", "List the join tokens", list).example("-json").arity(Arity::none()),
        Command::new("revoke", "Revoke a join token", revoke)
            .usage("[options] <id>")
            .example("3f9c2a71d04e")
            .arity(Arity::exactly(1, "This command takes one argument: <id>")),
    ];
    Command::group("token", "Manage the tokens with which machines join", commands)
}

async fn create(args: &TokenCreate, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let ttl = super::duration("ttl", args.ttl.as_deref())?;
    let body = json!({
        "Role": args.role, "NodePool": args.node_pool, "TTL": ttl, "Uses": args.uses, "Ephemeral": args.ephemeral,
    });
    let created = client(&args.general)?.put::<_, Whole<JoinToken>>("/v1/cluster/token", &[], &body).await;
    let (token, _) = created.map_err(|error| Failure::because("Error creating the join token", &error))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &token);
    }
    if args.quiet {
        console.line(&token.token);
        return Ok(0);
    }
    let expiry = output::absolute_text(Some(&token.expires_at));
    let machines = if token.uses == 1 { "the new machine" } else { "each new machine" };
    console.line(format!(
        "Token {} has the role {} and expires at {expiry}. Run this as root on {machines}:\n",
        token.id, token.role
    ));
    console.line(format!("  {}", drover("cluster join").argument(&token.address).argument(&token.token)));
    Ok(0)
}

async fn list(args: &TokenList, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let listed = client(&args.general)?.get::<Whole<Vec<JoinToken>>>("/v1/cluster/tokens", &[]).await;
    let (tokens, _) = listed.map_err(|error| Failure::because("Error listing join tokens", &error))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &tokens);
    }
    let mut rows = vec![["ID", "Role", "Node Pool", "Uses", "Expires", "Status"].map(str::to_owned)];
    for JoinToken { id, role, node_pool, used, uses, expires_at, status, .. } in tokens.iter().cloned() {
        let uses = if uses == 0 { format!("{used} of any") } else { format!("{used} of {uses}") };
        rows.push([id, role, node_pool, uses, output::absolute_text(Some(&expires_at)), status]);
    }
    console.line(if tokens.is_empty() { "No join tokens found".to_owned() } else { output::list(&rows) });
    Ok(0)
}

async fn revoke(args: &TokenRevoke, console: Console) -> Result<u8, Failure> {
    // The token itself would reach the audit log in the request's path.
    if args.id.len() != 12 || !args.id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Err(Failure::new("Give the token's ID, which `drover cluster token list` shows"));
    }
    let revoked =
        client(&args.general)?.delete::<Value>(&format!("/v1/cluster/token/{}", args.id), &[]).await;
    revoked.map_err(|error| Failure::because("Error revoking the join token", &error))?;
    console.line(format!("Token {} is revoked. The machines that have joined with it stay.", args.id));
    Ok(0)
}
