//! `node drain`: toggle drain mode on a given node.

use super::{target, usage};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::ApiClient;
use crate::output;
use clap::Args;
use serde_json::{Map, Value, json};
use std::time::Duration;

/// Pause between two looks at a drain.
const PAUSE: Duration = Duration::from_millis(500);

/// Nanoseconds until what is left is stopped, unless the user says otherwise: an hour.
const DEADLINE_NS: i64 = 3_600_000_000_000;

#[derive(Debug, Args)]
struct NodeDrain {
    #[command(flatten)]
    general: General,
    /// Drain the node
    #[arg(long)]
    enable: bool,
    /// End the drain
    #[arg(long)]
    disable: bool,
    /// When what is left is stopped. Default 1h
    #[arg(long, value_name = "duration")]
    deadline: Option<String>,
    /// Stop everything at once
    #[arg(long)]
    force: bool,
    /// Wait as long as it takes
    #[arg(long)]
    no_deadline: bool,
    /// Leave system jobs alone
    #[arg(long)]
    ignore_system: bool,
    /// With -disable: the node stays ineligible
    #[arg(long)]
    keep_ineligible: bool,
    /// Message stored with the drain
    #[arg(long, value_name = "text")]
    m: Option<String>,
    /// Meta stored with the drain, key=value
    #[arg(long, value_name = "key=value")]
    meta: Vec<String>,
    /// The node of the agent that answers
    #[arg(long = "self")]
    own: bool,
    /// Watch a drain that is under way
    #[arg(long)]
    monitor: bool,
    /// Return at once in place of monitoring the evaluation
    #[arg(long)]
    detach: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Id or prefix.
    #[arg(hide = true)]
    node: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("drain", "Toggle drain mode on a given node", run)
        .usage("[options] <node>")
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
        return watch(&client, console, &id).await;
    }
    // An id that was not typed in full is confirmed, lest a prefix drains another node than the one meant.
    if args.node.as_deref().is_some_and(|prefix| prefix != id) && !args.own && !args.yes {
        let verb = if args.enable { "enable" } else { "disable" };
        let question = format!("Are you sure you want to {verb} drain mode for node {id:?}?");
        if !console.confirm(&question, "Canceling drain toggle")? {
            return Ok(0);
        }
    }
    let mut meta = Map::new();
    for pair in &args.meta {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        meta.insert(key.to_owned(), json!(value));
    }
    if let Some(message) = args.m.as_deref().filter(|message| !message.is_empty()) {
        meta.insert("message".to_owned(), json!(message));
    }
    let mut body =
        json!({ "NodeID": id, "Meta": meta, "MarkEligible": args.disable && !args.keep_ineligible });
    if args.enable {
        body["DrainSpec"] = json!({ "Deadline": deadline, "IgnoreSystemJobs": args.ignore_system });
    }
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
    followed(&client, console, &id).await
}

/// Nanoseconds: 0 for never, -1 for at once.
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
    console.line(format!("{}: {text}", output::absolute(now_ns)));
}

async fn watch(client: &ApiClient, console: Console, id: &str) -> Result<u8, Failure> {
    if !draining(client, id).await? {
        console.error("No drain strategy set");
        return Ok(0);
    }
    say(console, &format!("Monitoring node {id:?}: Ctrl-C to detach monitoring"));
    followed(client, console, id).await
}

async fn followed(client: &ApiClient, console: Console, id: &str) -> Result<u8, Failure> {
    while draining(client, id).await? {
        tokio::time::sleep(PAUSE).await;
    }
    say(console, &format!("Drain complete for node {id}"));
    let path = format!("/v1/node/{id}/allocations");
    let ended = |alloc: &Value| {
        let status = alloc["ClientStatus"].as_str().unwrap_or_default();
        alloc["Job"]["Type"].as_str() == Some("system") || !matches!(status, "pending" | "running")
    };
    loop {
        let (allocs, _) = client
            .get::<Vec<Value>>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error monitoring drain", &e))?;
        if allocs.iter().all(ended) {
            break;
        }
        tokio::time::sleep(PAUSE).await;
    }
    say(console, &format!("All allocations on node {id:?} have stopped"));
    Ok(0)
}

async fn draining(client: &ApiClient, id: &str) -> Result<bool, Failure> {
    let (node, _) = client
        .get::<Value>(&format!("/v1/node/{id}"), &[])
        .await
        .map_err(|e| Failure::because("Error monitoring drain", &e))?;
    Ok(!node["DrainStrategy"].is_null())
}
