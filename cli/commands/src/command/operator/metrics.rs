//! `operator metrics`: retrieve metrics.

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct OperatorMetrics {
        general: General,
        /// json or prometheus. Default json
        format: Option<String> = value("format"),
        /// Indent the JSON
        pretty: bool,
        /// The same as -pretty
        json: bool,
        /// Format the result with a Go template
        t: Option<String> = value("template"),
    }
}

pub(super) fn command() -> Command {
    Command::new("metrics", "Retrieve metrics", run).example("-format=prometheus").arity(Arity::none())
}

async fn run(args: &OperatorMetrics, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error getting metrics";
    let raw = raw(&Format { json: args.json, t: args.t.clone() })?;
    let client = client(&args.general)?;
    let mut query = Vec::new();
    if let Some(raw) = &raw {
        let (answer, _) =
            client.get::<Value>("/v1/metrics", &[]).await.map_err(|e| Failure::because(error_prefix, &e))?;
        return print_raw(console, raw, &answer);
    }
    query.extend(args.format.as_deref().filter(|format| !format.is_empty()).map(|format| ("format", format)));
    if args.pretty {
        query.push(("pretty", "true"));
    }
    let text = client.bytes("/v1/metrics", &query).await.map_err(|e| Failure::because(error_prefix, &e))?;
    console.line(String::from_utf8_lossy(&text).trim_end_matches('\n'));
    Ok(0)
}
