//! `node meta apply`: change the metadata of a node.

use super::{PATH, target};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::Command;
use crate::flags;
use api::client::NodeMetaApplyRequest;
use serde_json::Value;
use std::collections::BTreeMap;

flags! {
    #[derive(Debug)]
    struct NodeMetaApply {
        general: General,
        /// ID, prefix or name of the node. Default: the node of the queried agent
        node_id: Option<String> = value("node-id"),
        /// Keys to remove, separated by commas
        unset: Option<String> = value("key,..."),
        /// The `key=value` pairs to set.
        pairs: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Change the metadata of a node", run)
        .usage("[-node-id ...] [-unset ...] key1=value1 ... kN=vN")
        .example("-node-id=client1 rack=r2")
}

async fn run(args: &NodeMetaApply, _console: Console) -> Result<u8, Failure> {
    let unset = args.unset.as_deref().filter(|keys| !keys.is_empty());
    if unset.is_none() && args.pairs.is_empty() {
        return Err(Failure::new("Must specify -unset or at least 1 key=value pair"));
    }
    let client = client(&args.general)?;
    let node = target(&client, args.node_id.as_deref()).await?;
    let body = NodeMetaApplyRequest { node_id: node, meta: Some(changes(unset, &args.pairs)) };
    client
        .put::<_, Value>(PATH, &[], &body)
        .await
        .map_err(|e| Failure::because("Error applying dynamic node metadata", &e))?;
    Ok(0)
}

/// Builds the update: `None` removes a key, and a key without a value is set to the empty string.
fn changes(unset: Option<&str>, pairs: &[String]) -> BTreeMap<String, Option<String>> {
    let mut changes = BTreeMap::new();
    for key in unset.into_iter().flat_map(|keys| keys.split(',')) {
        changes.insert(key.to_owned(), None);
    }
    for pair in pairs {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        changes.insert(key.to_owned(), Some(value.to_owned()));
    }
    changes
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn keys_are_set_and_unset() {
        let pairs = ["rack=r1", "url=a=b", "empty"].map(str::to_owned);
        let changes = super::changes(Some("old,older"), &pairs);
        assert_eq!(
            json!(changes),
            json!({"old": null, "older": null, "rack": "r1", "url": "a=b", "empty": ""})
        );
    }
}
