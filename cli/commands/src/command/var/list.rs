//! `var list`: list variables.

use super::out::{self, Form, VarOut};
use super::usage;
use crate::args::{General, Page};
use crate::command::shared::{Raw, hint, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::{ApiClient, Meta, Whole};
use crate::view;
use api::variables::VariableDecrypted;
use serde_json::{Value, json};

flags! {
    #[derive(Debug)]
    struct VarList {
        general: General,
        out: VarOut,
        page: Page,
        /// Path prefix.
        prefix: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("list", "List variables", run)
        .usage("[options] [<prefix>]")
        .example("nomad/jobs")
        .arity(Arity::at_most(1, "This command takes flags and either no arguments or one: <prefix>"))
        .hint(ui_hint)
}

async fn run(args: &VarList, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error retrieving vars";
    let form = out::Form::of(&args.out, console, out::LISTS).map_err(|why| usage(&why, "list"))?;
    let client = client(&args.general)?;
    let page = args.page.query();
    let mut query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    if query.iter().any(|(name, _)| *name == "filter") {
        console.error("Filter queries require a full scan of the data; use prefix searching where possible");
    }
    if let Some(prefix) = args.prefix.as_deref().filter(|prefix| !prefix.is_empty()) {
        query.push(("prefix", prefix));
    }
    let began = std::time::Instant::now();
    let (answer, meta) = client
        .get::<Whole<Vec<VariableDecrypted>>>("/v1/vars", &query)
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    let paginated = args.page.per_page.is_some_and(|count| count > 0);
    let took_ns = u64::try_from(began.elapsed().as_nanos()).unwrap_or(u64::MAX);
    match &form {
        Form::Json => {
            let shown = if paginated { paged(answer.json(), &meta, took_ns) } else { answer.json().clone() };
            return print_raw(console, &Raw::Json, &shown);
        }
        Form::Template(template) => console.raw_line(out::rendered(template, answer.json())?),
        Form::Terse => answer.iter().for_each(|variable| console.line(&variable.path)),
        _ if answer.is_empty() => console.line("No matching variables found"),
        _ => console.line(view::var::list(&answer)),
    }
    if !meta.next_token.is_empty() {
        console.error(format!("Next page token: {}", meta.next_token));
    }
    Ok(0)
}

/// Wraps a page in JSON that includes the next page's token.
fn paged(answer: &Value, meta: &Meta, took_ns: u64) -> Value {
    json!({
        "Data": answer,
        "QueryMeta": {
            "KnownLeader": meta.known_leader, "LastContact": meta.last_contact, "LastIndex": meta.index,
            "NextToken": meta.next_token, "RequestTime": took_ns,
        },
    })
}

async fn ui_hint(args: &VarList, _client: &ApiClient) -> Option<Hint> {
    match args.prefix.as_deref().unwrap_or_default() {
        "" => hint::link("View and manage Nomad variables", "/variables"),
        prefix => hint::link("View and manage Nomad variables", format!("/variables/path/{prefix}")),
    }
}
