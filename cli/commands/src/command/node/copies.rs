//! `node copies`: list, admit or forget the machines that have a copy of a node's data directory.

use api::actions::NodeCopiesRequest;
use api::nodes::Node;
use model::node::firmware::AWAITS_ADMISSION;
use model::node::holder::{NEW_ID_ADVICE, SAME_MACHINE_ADVICE};
use serde_json::Value;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{find, flags, output};

const FORMER_MACHINE_ADVICE: &str = "\nThe node's present machine has another firmware UUID than before, so this list \
    may have the real one.\nTo give the node back to that, turn the present machine off and use -admit.\nTo keep the \
    present machine, turn the listed ones off, use -forget, and run `drover node admit`.";

flags! {
    #[derive(Debug)]
    struct NodeCopies {
        general: General,
        /// Make this copy the node. End the tasks on the present machine first
        admit: Option<String> = value("id"),
        /// Empty the list. A copy that connects again is still refused
        forget: bool,
        /// ID, prefix or name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("copies", "List, admit or forget the refused copies of a node", run)
        .usage("[options] <node>")
        .note(find::NODE_NOTE)
        .example("-forget client1")
        .arity(Arity::one("<node>"))
}

async fn run(args: &NodeCopies, console: Console) -> Result<u8, Failure> {
    if args.forget && args.admit.is_some() {
        return Err(super::usage("-admit and -forget are mutually exclusive", "copies"));
    }
    let client = client(&args.general)?;
    let path = format!("/v1/node/{}", find::node(&client, &args.node).await?.id);
    let (node, _) = client
        .get_typed::<Node>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error querying node info", &e))?;
    let copies = node.known_copies.unwrap_or_default();
    let (admit, done) = match &args.admit {
        Some(prefix) => match Vec::from_iter(copies.iter().filter(|copy| copy.id.starts_with(prefix)))[..] {
            [copy] if !prefix.is_empty() => {
                (copy.id.clone(), format!("The agent at {} is now the node", output::visible(&copy.address)))
            }
            _ => return Err(Failure::new(format!("{prefix:?} is not the ID of one of the node's copies"))),
        },
        None if args.forget => (String::new(), "The node's copies are forgotten".to_owned()),
        None if copies.is_empty() => {
            console.line("No copies");
            return Ok(0);
        }
        None => {
            let mut rows = vec![vec!["ID".to_owned(), "Address".to_owned()]];
            rows.extend(copies.into_iter().map(|copy| vec![copy.id, copy.address]));
            console.line(output::list(&rows));
            if node.attributes.contains_key(AWAITS_ADMISSION) {
                console.line(FORMER_MACHINE_ADVICE);
                return Ok(0);
            }
            console.line(format!("\nA copy starts nothing. {SAME_MACHINE_ADVICE}{NEW_ID_ADVICE}"));
            console.line("Then -forget empties this list. If the copy is to be the node, use -admit.");
            return Ok(0);
        }
    };
    let sent = client.put::<_, Value>(&format!("{path}/copies"), &[], &NodeCopiesRequest { admit }).await;
    sent.map_err(|e| Failure::because("Error updating the node's copies", &e))?;
    console.line(done);
    Ok(0)
}
