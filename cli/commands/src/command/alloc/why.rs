//! `alloc why`: explain why an allocation was placed on its node.

use crate::args::{Format, General};
use crate::command::shared::{now_ns, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::Whole;
use crate::{find, output, view};
use api::allocations::Allocation;
use api::explain::EvaluationExplanation;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct AllocWhy {
        general: General,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix.
        allocation: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("why", "Explain why an allocation was placed on its node", run)
        .usage("[options] <allocation>")
        .example("5c5b03ab")
        .arity(Arity::one("<alloc-id>"))
}

async fn run(args: &AllocWhy, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let stub = find::alloc(&client, &args.allocation, args.verbose, now_ns()).await?;
    let client = client.in_namespace(&stub.namespace);
    let failed = |e: &_| Failure::because("Error querying allocation", e);
    let path = format!("/v1/allocation/{}", stub.id);
    let (alloc, _) = client.get::<Whole<Allocation>>(&path, &[]).await.map_err(|e| failed(&e))?;
    // The evaluation may have been garbage collected. The allocation's own metrics are then the only source.
    let path = format!("/v1/evaluation/{}/explain", stub.eval_id);
    let evaluation = match client.get::<Whole<EvaluationExplanation>>(&path, &[]).await {
        Ok((evaluation, _)) => Some(evaluation),
        Err(error) if error.is_not_found() => None,
        Err(error) => return Err(Failure::because("Error explaining evaluation", &error)),
    };
    if let Some(raw) = &raw {
        let whole = json!({ "Metrics": alloc.as_sent("Metrics"), "Evaluation": evaluation });
        return print_raw(console, raw, &whole);
    }
    let evaluation = evaluation.unwrap_or_default();
    let placements = evaluation.groups.values().flat_map(|group| &group.placements);
    let why = placements.filter(|placement| placement.id == alloc.id).map(|placement| placement.why.clone());
    let id = |id: &str| output::id(id, args.verbose).to_owned();
    console.line(output::key_values(&[
        ("ID", id(&alloc.id)),
        ("Name", alloc.name.clone()),
        ("Node", format!("{} ({})", alloc.node_name, id(&alloc.node_id))),
        ("Evaluation", id(&alloc.eval_id)),
        ("Triggered By", evaluation.triggered_by.clone()),
        ("Why", why.collect::<Vec<_>>().join("; ")),
    ]));
    let metric = alloc.metrics.clone().unwrap_or_default();
    let seen = [
        ("Nodes Evaluated", metric.nodes_evaluated.to_string()),
        ("Nodes Filtered", metric.nodes_filtered.to_string()),
        ("Nodes Exhausted", metric.nodes_exhausted.to_string()),
    ];
    console.line(format!("\n{}", output::key_values(&seen)));
    for line in view::metric::lines(&metric, "") {
        console.line(line);
    }
    console.line(format!("\nPlacement Metrics\n{}", view::explain::scores(&metric, args.verbose)));
    Ok(0)
}
