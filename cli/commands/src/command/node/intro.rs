//! `node intro create`: create a token that introduces a new node.

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::Whole;
use api::acl::Introduction;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct NodeIntroCreate {
        general: General,
        /// The name that the node must have. Default: any
        node_name: Option<String> = value("name"),
        /// The pool that the node must be in. Default: default
        node_pool: Option<String> = value("pool"),
        /// How long the token is valid. Default: as the servers are configured, usually 5m
        ttl: Option<String> = value("duration"),
        format: Format,
    }
}

pub(super) fn command() -> Command {
    let create = Command::new("create", "Create a token that introduces a new node", run)
        .example("-node-name=client4 -ttl=10m")
        .arity(Arity::none());
    Command::group("intro", "Introduce new nodes", vec![create])
}

async fn run(args: &NodeIntroCreate, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let body = json!({ "NodeName": args.node_name, "NodePool": args.node_pool, "TTL": args.ttl });
    let (token, _) = client(&args.general)?
        .put::<_, Whole<Introduction>>("/v1/acl/identity/client-introduction-token", &[], &body)
        .await
        .map_err(|e| Failure::because("Error generating introduction token", &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &token);
    }
    console.line("Successfully generated client introduction token:\n");
    console.line(&token.jwt);
    Ok(0)
}
