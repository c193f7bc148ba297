//! `eval list`: list evaluations.

use crate::args::{Format, General, Page};
use crate::command::shared::{decode, hint, print_page, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion, Hint};
use crate::flags;
use crate::http::ApiClient;
use crate::view;
use api::evaluations::Evaluation;
use model::shell::drover;
use serde_json::Value;
use sorting::SliceOrder;

flags! {
    #[derive(Debug)]
    struct EvalList {
        general: General,
        page: Page,
        /// List only evaluations of this job
        job: Option<String> = value("job"),
        /// List only evaluations with this status
        status: Option<String> = value("status"),
        /// Display full information
        verbose: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("list", "List evaluations", run)
        .example("-job=web -status=blocked")
        .arity(Arity::none())
        .completes(Completion::Nothing)
        .hint(ui_hint)
}

async fn run(args: &EvalList, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let page = args.page.query();
    let mut query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    for (name, value) in [("job", args.job.as_deref()), ("status", args.status.as_deref())] {
        query.extend(value.map(|value| (name, value)));
    }
    let error_prefix = "Error querying evaluations";
    let (answer, meta) = client
        .get::<Value>("/v1/evaluations", &query)
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let mut evals: Vec<Evaluation> = decode(error_prefix, &answer)?;
    evals.order_by_key(|eval| std::cmp::Reverse(eval.create_index));
    if evals.is_empty() {
        console.line("No evals found");
        return Ok(0);
    }
    console.line(view::eval::table(&evals, args.verbose));
    print_page(console, drover("eval list"), &meta);
    Ok(0)
}

async fn ui_hint(args: &EvalList, _client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    hint::link("View and manage evaluations", "/evaluations")
}
