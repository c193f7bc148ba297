//! `node drain`: toggle drain mode on a given node.

pub(crate) mod stranded;

use super::{target, usage};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::ApiClient;
use crate::output;
use api::actions::{DrainSpec, DrainedJob, NodeUpdateDrainRequest};
use api::allocations::Allocation;
use api::nodes::Node;
use model::shell::drover;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use stranded::Stranded;

/// Polling interval for a drain's status.
const PAUSE: Duration = Duration::from_millis(500);

/// Default drain deadline: one hour.
pub(crate) const DEADLINE_NS: i64 = 3_600_000_000_000;

flags! {
    #[derive(Debug)]
    struct NodeDrain {
        general: General,
        /// Drain the node
        enable: bool,
        /// Cancel the drain
        disable: bool,
        /// Time after which remaining allocations are stopped. Default 1h
        deadline: Option<String> = value("duration"),
        /// Stop all allocations, also protected ones, without waiting for replacements. Tasks still get their time to shut down
        force: bool,
        /// Drain without a deadline
        no_deadline: bool,
        /// Keep system jobs running
        ignore_system: bool,
        /// Stop this job of -namespace although it is protected. May be repeated
        unprotect: Vec<String> = value("job"),
        /// Return when only protected allocations are left that cannot move, and the rest of their groups serves. They run on
        keep_protected: bool,
        /// With -disable: the node stays ineligible
        keep_ineligible: bool,
        /// Message stored with the drain
        m: Option<String> = value("text"),
        /// Metadata stored with the drain. May be repeated
        meta: Vec<String> = value("key=value"),
        /// Use the node of the queried agent
        own: bool = named("self"),
        /// Monitor a drain in progress
        monitor: bool,
        /// Return immediately instead of monitoring the drain
        detach: bool,
        /// Do not ask for confirmation
        yes: bool,
        /// ID, prefix or name.
        node: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("drain", "Toggle drain mode on a given node", run)
        .usage("[options] <node>")
        .note(crate::find::NODE_NOTE)
        .example("-enable -deadline=30m client1")
        .arity(Arity::at_most(1, "This command takes one argument: <node>"))
}

async fn run(args: &NodeDrain, console: Console) -> Result<u8, Failure> {
    if args.enable == args.disable && !args.monitor {
        let sentence = "Either the '-enable' or '-disable' flag must be set, unless using '-monitor'";
        return Err(usage(sentence, "drain"));
    }
    let deadline = deadline(args)?;
    let client = client(&args.general)?;
    let id = target(&client, args.own, args.node.as_deref(), "drain").await?;
    if !args.enable && !args.disable {
        return watch(&client, console, &id, args.keep_protected).await;
    }
    if args.enable {
        let is_unprotected = |job: &String| args.force || args.unprotect.contains(job);
        stranded::foretell(&client, console, &id, is_unprotected).await;
    }
    // Confirm a prefix match, so that the wrong node is not drained by accident.
    if args.node.as_deref().is_some_and(|prefix| prefix != id) && !args.own && !args.yes {
        let verb = if args.enable { "enable" } else { "disable" };
        let question = format!("Are you sure you want to {verb} drain mode for node {id:?}?");
        if !console.confirm(&question, "Canceling drain toggle")? {
            return Ok(0);
        }
    }
    let mut meta = BTreeMap::new();
    for pair in &args.meta {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        meta.insert(key.to_owned(), value.to_owned());
    }
    if let Some(message) = args.m.as_deref().filter(|message| !message.is_empty()) {
        meta.insert("message".to_owned(), message.to_owned());
    }
    let body = NodeUpdateDrainRequest {
        node_id: id.clone(),
        meta: Some(meta),
        mark_eligible: args.disable && !args.keep_ineligible,
        drain_spec: args.enable.then_some(DrainSpec {
            deadline: api::time::Ns(deadline),
            ignore_system_jobs: args.ignore_system,
            unprotect: (!args.unprotect.is_empty()).then(|| {
                args.unprotect
                    .iter()
                    .map(|id| DrainedJob { id: id.clone(), namespace: String::new() })
                    .collect()
            }),
        }),
    };
    client
        .put::<_, Value>(&format!("/v1/node/{id}/drain"), &[], &body)
        .await
        .map_err(|e| Failure::because("Error updating drain specification", &e))?;
    if args.disable {
        console.line(format!("Node {id:?} drain strategy unset"));
        return Ok(0);
    }
    if args.detach {
        console.line(format!("Node {id:?} drain strategy set"));
        return Ok(0);
    }
    say(console, "Ctrl-C to stop monitoring: will not cancel the node drain");
    say(console, &format!("Node {id:?} drain strategy set"));
    monitor_drain(&client, console, &id, args.keep_protected).await
}

/// The deadline in nanoseconds: 0 for none, -1 for immediately.
fn deadline(args: &NodeDrain) -> Result<i64, Failure> {
    if args.force && args.no_deadline {
        return Err(usage("-force and -no-deadline are mutually exclusive", "drain"));
    }
    if args.deadline.is_some() && (args.force || args.no_deadline) {
        return Err(usage("-deadline can't be combined with -force or -no-deadline", "drain"));
    }
    match args.deadline.as_deref().filter(|text| !text.is_empty()) {
        _ if args.force => Ok(-1),
        _ if args.no_deadline => Ok(0),
        None => Ok(DEADLINE_NS),
        Some(text) => match model::go_duration::parse(text) {
            Ok(ns) if ns > 0 => Ok(ns),
            Ok(_) => Err(Failure::new("A positive drain duration must be given")),
            Err(error) => Err(Failure::new(format!("Failed to parse deadline {text:?}: {error}"))),
        },
    }
}

fn say(console: Console, text: &str) {
    let now_ns = runtime::Clock::system().now_ns();
    console.line(format!("{}: {}", output::absolute(now_ns), output::visible(text)));
}

async fn watch(client: &ApiClient, console: Console, id: &str, keeps_protected: bool) -> Result<u8, Failure> {
    if node(client, id).await?.drain_strategy.is_none() {
        console.error("No drain strategy set");
        return Ok(0);
    }
    say(console, &format!("Monitoring node {id:?}: Ctrl-C to detach monitoring"));
    monitor_drain(client, console, id, keeps_protected).await
}

/// If it `keeps_protected`, it also returns when the drain can do no more.
pub(crate) async fn monitor_drain(
    client: &ApiClient,
    console: Console,
    id: &str,
    keeps_protected: bool,
) -> Result<u8, Failure> {
    let client = &client.patient(true);
    let mut stranded = Stranded::new(client, console, id);
    while node(client, id).await?.drain_strategy.is_some() {
        stranded.tell_now_and_then().await;
        if let Some(names) = stranded.only_protected_left(keeps_protected).await {
            if keeps_protected {
                say(
                    console,
                    &format!("Only protected allocations are left on node {id:?}, and run on: {names}"),
                );
                say(
                    console,
                    &format!(
                        "The machine may restart now. Afterwards, run `{}`",
                        drover("node eligibility -enable").argument(id)
                    ),
                );
                return Ok(0);
            }
            console.error(format!(
                "Warning: The drain stays open for {}. To restart the machine with that on it, press Ctrl-C, or use -keep-protected next time.",
                output::visible(&names)
            ));
        }
        tokio::time::sleep(PAUSE).await;
    }
    say(console, &format!("Drain complete for node {id}"));
    let path = format!("/v1/node/{id}/allocations");
    let ended = |alloc: &Allocation| {
        alloc.job.as_ref().is_some_and(|job| job.kind.as_deref() == Some("system"))
            || !matches!(alloc.client_status.as_str(), "pending" | "running")
    };
    let allocs = loop {
        let (allocs, _) = client
            .get_typed::<Vec<Allocation>>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error monitoring drain", &e))?;
        if allocs.iter().all(ended) {
            break allocs;
        }
        tokio::time::sleep(PAUSE).await;
    };
    let is_out_of_contact = matches!(node(client, id).await?.status.as_str(), "down" | "disconnected");
    let lost =
        allocs.iter().filter(|alloc| matches!(alloc.client_status.as_str(), "lost" | "unknown")).count();
    if is_out_of_contact && lost > 0 {
        say(
            console,
            &format!(
                "Node {id:?} cannot be reached, so {lost} of its allocations are lost and may still run"
            ),
        );
    } else {
        say(console, &format!("All allocations on node {id:?} have stopped"));
    }
    stranded.tell_at_the_end().await;
    Ok(0)
}

async fn node(client: &ApiClient, id: &str) -> Result<Node, Failure> {
    let (node, _) = client
        .get_typed::<Node>(&format!("/v1/node/{id}"), &[])
        .await
        .map_err(|e| Failure::because("Error monitoring drain", &e))?;
    Ok(node)
}
