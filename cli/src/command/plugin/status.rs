//! `plugin status`: display the status of plugins.

use crate::args::ListArgs;
use crate::command::shared::{Raw, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct PluginStatus {
    #[command(flatten)]
    list: ListArgs,
    /// The plugin type; only csi is valid
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,
    /// Accepted for compatibility; has no effect
    #[arg(long)]
    short: bool,
    /// Accepted for compatibility; has no effect
    #[arg(long)]
    verbose: bool,
    /// ID or prefix; without one, plugins are listed.
    #[arg(hide = true)]
    id: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of plugins", run)
        .usage("[options] [<plugin>]")
        .note("Drover has no CSI plugins, so the list is always empty.")
        .example("-type=csi")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <plugin>"))
}

async fn run(args: &PluginStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.list.format)?;
    if !matches!(args.kind.as_deref().unwrap_or_default(), "" | "csi") {
        return Err(Failure::new("Error: -type must be csi or omitted"));
    }
    let client = client(&args.list.general)?;
    let (found, _) = client
        .get::<Vec<Value>>("/v1/plugins", &[("type", "csi")])
        .await
        .map_err(|e| Failure::because("Error querying CSI plugins", &e))?;
    if let Some(id) = args.id.as_deref().filter(|id| !id.is_empty()) {
        let named = |plugin: &Value| plugin["ID"].as_str().is_some_and(|own| own.starts_with(id));
        let found: Vec<Value> = found.into_iter().filter(named).collect();
        if found.is_empty() {
            return Err(Failure::new(format!(
                "Error querying CSI plugins: No plugins(s) with prefix or ID {id:?} found"
            )));
        }
        return print_raw(console, raw.as_ref().unwrap_or(&Raw::Json), &found);
    }
    if let Some(raw) = &raw {
        return print_raw(console, raw, &found);
    }
    console.line(console.heading("Container Storage Interface"));
    if found.is_empty() {
        console.error("No CSI plugins");
        return Ok(0);
    }
    print_raw(console, &Raw::Json, &found)
}
