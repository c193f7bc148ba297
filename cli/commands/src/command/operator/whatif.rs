//! `operator whatif`: simulate a node or job change and display its effect on placements.

use crate::args::{Format, General, Source};
use crate::command::shared::{decode, job_client, job_file, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::whatif::WhatIf;
use serde_json::{Value, json};

flags! {
    #[derive(Debug)]
    struct OperatorWhatIf {
        general: General,
        /// Simulate draining this node
        drain: Option<String> = value("node"),
        /// Simulate losing this node
        lost_node: Option<String> = value("node"),
        /// Simulate adding copies of this node
        like: Option<String> = value("node"),
        /// With -like: the number of copies. Default 1
        count: Option<u32> = value("n"),
        /// Simulate running this job file
        job: Option<String> = value("path"),
        /// Display full information
        verbose: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("whatif", "Simulate a node or job change and display its effect on placements", run)
        .note(crate::find::NODE_NOTE)
        .note("Nothing in the cluster changes. Allocations that have no place today are listed too.")
        .note("A job is simulated as if its dependencies were met. A periodic or parameterized job places nothing.")
        .example("-drain=client1")
        .arity(Arity::none())
}

async fn run(args: &OperatorWhatIf, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    if args.count.is_some() && args.like.is_none() {
        return Err(Failure::new("-count needs -like: the node to copy"));
    }
    let mut job = args
        .job
        .as_ref()
        .map(|path| job_file::read(path, &Source::default()))
        .transpose()?
        .map(|(job, ..)| job);
    let nodes = [args.drain.clone(), args.lost_node.clone(), args.like.clone()];
    if job.is_none() && nodes.iter().all(Option::is_none) {
        return Err(Failure::new("Nothing to simulate: give -drain, -lost-node, -like or -job"));
    }
    let client = job.as_ref().map_or_else(|| client(&args.general), |job| job_client(&args.general, job))?;
    // The route belongs to no namespace, so the job has to name its own.
    let namespace = Some(&client.connection().namespace).filter(|name| !name.is_empty());
    if let (Some(Value::Object(job)), Some(namespace)) = (&mut job, namespace) {
        job.insert("Namespace".to_owned(), json!(namespace));
    }
    let [drain, lost, like] = nodes;
    let new = like.map(|like| json!({ "Like": like, "Count": args.count }));
    let (drain, lost) = (drain.unwrap_or_default(), lost.unwrap_or_default());
    let body = json!({ "Drain": drain, "LostNode": lost, "NewNode": new, "Job": job });
    let error_prefix = "Error running the simulation";
    let (answer, _) = client
        .put::<_, Value>("/v1/operator/whatif", &[], &body)
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let answer: WhatIf = decode(error_prefix, &answer)?;
    console.line(view::explain::whatif(&answer, args.verbose));
    Ok(0)
}
