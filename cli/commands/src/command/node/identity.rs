//! `node identity get` and `node identity renew`: the token that the servers have signed for a node.

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::{find, output};
use api::client::{NodeIdentity, NodeIdentityRenewRequest};
use serde_json::{Value, json};
use sorting::SliceOrder;

flags! {
    #[derive(Debug)]
    struct Target {
        general: General,
        node: String = argument(),
    }
}

flags! {
    #[derive(Debug)]
    struct NodeIdentityGet {
        target: Target,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    let subcommands = [
        Command::new("get", "Display the claims of a node's identity", get),
        Command::new("renew", "Make a node renew its identity", renew),
    ];
    let subcommands = subcommands.map(|command| {
        command
            .usage("[options] <node>")
            .note(find::NODE_NOTE)
            .example("client1")
            .arity(Arity::one("<node_id>"))
    });
    Command::group("identity", "Interact with node identities", subcommands.into())
}

async fn get(args: &NodeIdentityGet, console: Console) -> Result<u8, Failure> {
    let (raw, client) = (raw(&args.format)?, client(&args.target.general)?);
    let node = find::node(&client, &args.target.node).await?;
    let (NodeIdentity { claims }, _) = client
        .get("/v1/client/identity", &[("node_id", &node.id)])
        .await
        .map_err(|e| Failure::because("Error requesting node identity", &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &json!(claims));
    }
    let mut rows = vec![["Claim Key".to_owned(), "Claim Value".to_owned()]];
    rows.extend(claims.into_iter().map(|(name, value)| match value.as_f64() {
        Some(seconds) => [name, output::absolute((seconds as i64).saturating_mul(1_000_000_000))],
        None => [name, value.as_str().unwrap_or_default().to_owned()],
    }));
    rows.order_by_key(|[name, _]| name.starts_with("nomad_"));
    console.line(output::list(&rows));
    Ok(0)
}

async fn renew(args: &Target, _console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let body = NodeIdentityRenewRequest { node_id: find::node(&client, &args.node).await?.id };
    let renewed = client.put::<_, Value>("/v1/client/identity/renew", &[], &body).await;
    renewed.map(|_| 0).map_err(|e| Failure::because("Error requesting node identity renewal", &e))
}
