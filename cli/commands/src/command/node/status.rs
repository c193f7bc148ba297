//! `node status`: display status information about nodes.

use crate::args::{Format, General, Page};
use crate::command::shared::{Raw, agent_self, hint, now_ns, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{find, output, view};
use api::allocations::{AllocStub, Allocation};
use api::client::HostStats;
use api::nodes::{Node, NodeStub};
use model::ClientStatus;
use model::shell::drover;
use serde_json::Value;
use std::collections::BTreeMap;

flags! {
    #[derive(Debug)]
    struct NodeStatus {
        general: General,
        /// Display the node of the queried agent
        own: bool = named("self"),
        /// Display the use of one node's CPUs, memory and disks
        stats: bool,
        /// Display the number of running allocations of each node
        allocs: bool,
        /// Display short output
        short: bool,
        /// Display full information
        verbose: bool,
        /// Display IDs only
        quiet: bool,
        /// Display the operating system
        os: bool,
        page: Page,
        format: Format,
        /// ID, prefix or name; without one, nodes are listed.
        node: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display status information about nodes", run)
        .usage("[options] [<node>]")
        .note(find::NODE_NOTE)
        .note("Without it, the command lists all nodes.")
        .example("client1")
        .arity(Arity::at_most(1, "This command takes either one or no arguments"))
        .alias("node-status")
        .hint(ui_hint)
}

async fn run(args: &NodeStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    if args.own {
        let id = own(&client).await?;
        return print_one(&client, console, args, &id, raw.as_ref()).await;
    }
    match &args.node {
        None => list(&client, console, args, raw.as_ref()).await,
        Some(prefix) => {
            let id = find::node(&client, prefix).await?.id;
            print_one(&client, console, args, &id, raw.as_ref()).await
        }
    }
}

/// Prints a node that the `status` command has already found.
pub(crate) async fn print_found(
    client: &ApiClient,
    console: Console,
    id: &str,
    verbose: bool,
    raw: Option<&Raw>,
) -> Result<u8, Failure> {
    let args = NodeStatus {
        general: crate::args::General::default(),
        own: false,
        stats: false,
        allocs: false,
        short: false,
        verbose,
        quiet: false,
        os: false,
        page: Page::default(),
        format: Format::default(),
        node: Some(id.to_owned()),
    };
    print_one(client, console, &args, id, raw).await
}

async fn list(
    client: &ApiClient,
    console: Console,
    args: &NodeStatus,
    raw: Option<&Raw>,
) -> Result<u8, Failure> {
    let page = args.page.query();
    let mut query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    if args.os {
        query.push(("os", "true"));
    }
    let (answer, meta) = client
        .get::<Value>("/v1/nodes", &query)
        .await
        .map_err(|e| Failure::because("Error querying node status", &e))?;
    if let Some(raw) = raw {
        return print_raw(console, raw, &answer);
    }
    let nodes: Vec<NodeStub> = api::json::from_value(&answer)
        .map_err(|e| Failure::new(format!("Error querying node status: {e}")))?;
    if nodes.is_empty() {
        console.line("No nodes registered");
        return Ok(0);
    }
    let columns = view::node::Columns {
        verbose: args.verbose,
        os: args.os,
        running: if args.allocs { Some(running(client, &nodes).await?) } else { None },
    };
    if args.quiet {
        for node in &nodes {
            console.line(&node.id);
        }
    } else {
        console.line(output::list(&view::node::rows(&nodes, columns)));
    }
    if !meta.next_token.is_empty() {
        console.line(format!(
            "\nResults have been paginated. To get the next page run:\n\n  {}",
            drover("node status").flag("-page-token", &meta.next_token)
        ));
    }
    Ok(0)
}

async fn running(client: &ApiClient, nodes: &[NodeStub]) -> Result<BTreeMap<String, usize>, Failure> {
    let mut counts = BTreeMap::new();
    for node in nodes {
        let allocs = allocations(client, &node.id).await?;
        let running = allocs.iter().filter(|alloc| alloc.client_status == ClientStatus::Running);
        counts.insert(node.id.clone(), running.count());
    }
    Ok(counts)
}

async fn print_one(
    client: &ApiClient,
    console: Console,
    args: &NodeStatus,
    id: &str,
    raw: Option<&Raw>,
) -> Result<u8, Failure> {
    let path = format!("/v1/node/{}", path_segment(id));
    let (answer, _) = client
        .get::<Value>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error querying node info", &e))?;
    if let Some(raw) = raw {
        return print_raw(console, raw, &answer);
    }
    let node: Node =
        api::json::from_value(&answer).map_err(|e| Failure::new(format!("Error querying node info: {e}")))?;
    let mut volumes = Vec::new();
    if node.csi_node_plugins.is_some() {
        // A token that reads nodes need not list volumes.
        let query = [("type", "csi"), ("node_id", id)];
        let found =
            client.in_namespace("*").get_typed::<Vec<api::csi::VolumeStub>>("/v1/volumes", &query).await;
        volumes.extend(found.into_iter().flat_map(|(found, _)| found).map(|volume| volume.id));
    }
    console.line(view::node::block(&node, &volumes, args.short));
    let allocs = allocations(client, id).await?;
    if !args.short {
        console.line(format!("\n{}\n{}", console.heading("Node Events"), view::node::events(&node)));
        if args.verbose {
            for (title, map) in [("Attributes", &node.attributes), ("Meta", &node.meta)] {
                let pairs: Vec<(&str, &str)> = map.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
                console.line(format!("\n{}\n{}", console.heading(title), output::key_values(&pairs)));
            }
        }
        console.line(format!(
            "\n{}\n{}",
            console.heading("Allocated Resources"),
            view::node::allocated(&node, &allocs)
        ));
        if let Some(devices) = view::node::devices(&node, &allocs, args.verbose) {
            console.line(format!("\n{}\n{devices}", console.heading("Devices")));
        }
    }
    if args.stats {
        print_stats(client, console, id).await;
    }
    let stubs: Vec<AllocStub> = allocs.iter().map(stub).collect();
    console.line(format!(
        "\n{}\n{}",
        console.heading("Allocations"),
        view::alloc::list(&stubs, args.verbose, now_ns())
    ));
    Ok(0)
}

/// A node that is down has no figures, and the rest of its status is still of use.
async fn print_stats(client: &ApiClient, console: Console, id: &str) {
    match client.get_typed::<HostStats>("/v1/client/stats", &[("node_id", id)]).await {
        Ok((stats, _)) => {
            for (heading, text) in view::usage::host(&stats) {
                console.line(format!("\n{}\n{text}", console.heading(heading)));
            }
        }
        Err(error) => console.error(format!("Error fetching node stats: {error}")),
    }
}

async fn allocations(client: &ApiClient, id: &str) -> Result<Vec<Allocation>, Failure> {
    let path = format!("/v1/node/{}/allocations", path_segment(id));
    let (allocs, _) = client
        .get_typed::<Vec<Allocation>>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error querying node allocations", &e))?;
    Ok(allocs)
}

/// The node endpoint returns full allocations, but the table takes stubs.
fn stub(alloc: &Allocation) -> AllocStub {
    AllocStub {
        id: alloc.id.clone(),
        eval_id: alloc.eval_id.clone(),
        node_id: alloc.node_id.clone(),
        node_name: alloc.node_name.clone(),
        task_group: alloc.task_group.clone(),
        job_version: alloc.job.as_ref().and_then(|job| job.version).unwrap_or(0),
        desired_status: alloc.desired_status.clone(),
        client_status: alloc.client_status.clone(),
        create_time: alloc.create_time,
        modify_time: alloc.modify_time,
        create_index: alloc.create_index,
        ..AllocStub::default()
    }
}

/// The node ID of the queried agent.
async fn own(client: &ApiClient) -> Result<String, Failure> {
    let id = agent_self(client).await?.node_id().map(str::to_owned);
    id.ok_or_else(|| Failure::new("Error: agent is not running in client mode"))
}

async fn ui_hint(args: &NodeStatus, client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    match &args.node {
        None if args.own => None,
        None => hint::link("View and manage Nomad clients", "/clients"),
        Some(prefix) => {
            let node = find::node(client, prefix).await.ok()?;
            hint::link("View client details and metrics", format!("/clients/{}", node.id))
        }
    }
}
