//! `operator whatif`: simulate a node or job change and display its effect on placements.

use crate::args::{Format, General, Source};
use crate::command::shared::{decode, job_file, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::whatif::WhatIf;
use clap::Args;
use serde_json::{Value, json};

#[derive(Debug, Args)]
struct OperatorWhatIf {
    #[command(flatten)]
    general: General,
    /// Imagine that this node is drained
    #[arg(long, value_name = "node")]
    drain: Option<String>,
    /// Imagine that this node is lost
    #[arg(long, value_name = "node")]
    lost_node: Option<String>,
    /// Imagine further nodes like this one
    #[arg(long, value_name = "node")]
    like: Option<String>,
    /// With -like: how many. Default 1
    #[arg(long, value_name = "n")]
    count: Option<u32>,
    /// Imagine that this job file is run
    #[arg(long, value_name = "path")]
    job: Option<String>,
    /// Display full information
    #[arg(long)]
    verbose: bool,
    #[command(flatten)]
    format: Format,
}

pub(super) fn command() -> Command {
    Command::new("whatif", "Simulate a node or job change and display its effect on placements", run)
        .arity(Arity::none())
}

async fn run(args: &OperatorWhatIf, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let mut body = json!({});
    if let Some(node) = &args.drain {
        body["Drain"] = json!(node);
    }
    if let Some(node) = &args.lost_node {
        body["LostNode"] = json!(node);
    }
    if let Some(node) = &args.like {
        body["NewNode"] = json!({ "Like": node, "Count": args.count });
    } else if args.count.is_some() {
        return Err(Failure::new("-count needs -like: the node that the new ones are like"));
    }
    if let Some(path) = &args.job {
        body["Job"] = job_file::read(path, &Source::default())?;
    }
    if body.as_object().is_some_and(serde_json::Map::is_empty) {
        return Err(Failure::new("Nothing to imagine: give -drain, -lost-node, -like or -job"));
    }
    let client = client(&args.general)?;
    let doing = "Error imagining";
    let (answer, _) = client
        .put::<_, Value>("/v1/operator/whatif", &[], &body)
        .await
        .map_err(|e| Failure::because(doing, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let answer: WhatIf = decode(doing, &answer)?;
    console.line(view::explain::whatif(&answer, args.verbose));
    Ok(0)
}
