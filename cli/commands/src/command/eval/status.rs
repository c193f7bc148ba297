//! `eval status`: display the status of an evaluation.

use crate::args::{Format, General};
use crate::command::shared::{decode, hint, now_ns, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::ApiClient;
use crate::{monitor, view};
use api::allocations::AllocStub;
use api::evaluations::Evaluation;
use serde_json::Value;

const FIND_ERROR: &str = "Error querying evaluation";

flags! {
    #[derive(Debug)]
    pub(crate) struct EvalStatus {
        pub(crate) general: General,
        /// Watch the evaluation until it ends
        pub(crate) monitor: bool,
        /// Display full information
        pub(crate) verbose: bool,
        pub(crate) format: Format,
        /// ID or prefix.
        pub(crate) evaluation: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of an evaluation", run)
        .usage("[options] <evaluation>")
        .example("1ca5fbc3")
        .arity(Arity::exactly(1, "This command takes one argument"))
        .alias("eval-status")
        .hint(ui_hint)
}

pub(crate) async fn run(args: &EvalStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let (id, namespace) = find(&client, &args.evaluation).await?;
    let client = client.in_namespace(&namespace);
    if args.monitor {
        return monitor::evaluation(&client, console, &id, args.verbose).await;
    }
    let failed = |e: &_| Failure::because(FIND_ERROR, e);
    let path = format!("/v1/evaluation/{id}");
    let (answer, _) = client.get::<Value>(&path, &[("related", "true")]).await.map_err(|e| failed(&e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let eval: Evaluation = decode(FIND_ERROR, &answer)?;
    let path = format!("{path}/allocations");
    let (allocs, _) = client.get_typed::<Vec<AllocStub>>(&path, &[]).await.map_err(|e| failed(&e))?;
    console.line(view::eval::block(&eval, args.verbose, now_ns()));
    if let Some(table) = view::eval::related(&eval, args.verbose) {
        console.line(format!("\n{}\n{table}", console.heading("Related Evaluations")));
    }
    if let Some(table) = view::eval::annotations(&eval, args.verbose) {
        console.line(format!("\n{}\n{table}", console.heading("Plan Annotations")));
    }
    if let Some(table) = view::eval::placed(&allocs, args.verbose, now_ns()) {
        console.line(format!("\n{}\n{table}", console.heading("Placed Allocations")));
    }
    if let Some(lines) = view::eval::failed_placements(&eval, args.verbose) {
        console.line(format!("\n{}\n{lines}", console.heading("Failed Placements")));
    }
    Ok(0)
}

/// Returns the ID and namespace of the evaluation with this prefix.
async fn find(client: &ApiClient, prefix: &str) -> Result<(String, String), Failure> {
    let (mut evals, _) = client
        .get_typed::<Vec<Evaluation>>("/v1/evaluations", &[("prefix", prefix)])
        .await
        .map_err(|e| Failure::because(FIND_ERROR, &e))?;
    match evals.len() {
        0 => Err(Failure::new(format!("No evaluation(s) with prefix or id {prefix:?} found"))),
        1 => {
            let eval = evals.swap_remove(0);
            Ok((eval.id, eval.namespace))
        }
        _ => {
            let table = crate::find::first_rows(&view::eval::table(&evals, false));
            Err(Failure::new(format!("Prefix matched multiple evaluations\n\n{table}")))
        }
    }
}

async fn ui_hint(args: &EvalStatus, client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    let (id, _) = find(client, &args.evaluation).await.ok()?;
    hint::link("View evaluation details", format!("/evaluations?currentEval={id}"))
}
