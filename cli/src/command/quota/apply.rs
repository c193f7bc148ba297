//! `quota apply`: create or update a quota.

use crate::args::General;
use crate::command::shared::passthrough::{Method, send_plain};
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct QuotaApply {
    #[command(flatten)]
    general: General,
    /// Parse the input as JSON
    #[arg(long)]
    json: bool,
    /// Path of the file; `-` is standard input.
    #[arg(hide = true)]
    input: String,
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a quota", run)
        .usage("[options] <input>")
        .arity(Arity::one("<input>"))
}

async fn run(args: &QuotaApply, _console: Console) -> Result<u8, Failure> {
    let input = &args.input;
    let text =
        spec::text(input).map_err(|why| Failure::new(format!("Failed to read file {input:?}: {why}")))?;
    let failed = |why: String| Failure::new(format!("Error parsing quota file: {why}"));
    let body = if args.json {
        serde_json::from_str(&text).map_err(|e| failed(e.to_string()))?
    } else {
        runtime::config::values(&text, std::path::Path::new(input)).map_err(|e| failed(e.to_string()))?
    };
    send_plain(&args.general, Method::Put(body), "/v1/quota", "Error applying quota specification").await
}
