//! `node meta read`: display the metadata of a node.

use super::{PATH, target};
use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::output;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct NodeMetaRead {
        general: General,
        /// ID, prefix or name of the node. Default: the node of the queried agent
        node_id: Option<String> = value("node-id"),
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("read", "Display the metadata of a node", run)
        .example("-node-id=client1")
        .arity(Arity::none())
}

async fn run(args: &NodeMetaRead, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let node = target(&client, args.node_id.as_deref()).await?;
    let query: &[(&str, &str)] = if node.is_empty() { &[] } else { &[("node_id", &node)] };
    let (meta, _) = client
        .get::<Value>(PATH, query)
        .await
        .map_err(|e| Failure::because("Error reading dynamic node metadata", &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &meta);
    }
    let section = |title: &str, name: &str| {
        let pairs: Vec<(&str, &str)> = meta[name]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), value.as_str().unwrap_or_default()))
            .collect();
        format!("{}\n{}", console.heading(title), output::key_values(&pairs))
    };
    let sections = [("All Meta", "Meta"), ("Dynamic Meta", "Dynamic"), ("Static Meta", "Static")];
    let sections = sections.map(|(title, name)| section(title, name));
    console.line(sections.join("\n\n"));
    Ok(0)
}
