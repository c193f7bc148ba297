//! `plugin status`: display the status of plugins.

use super::view;
use crate::args::ListArgs;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use api::csi::Plugin;

flags! {
    #[derive(Debug)]
    struct PluginStatus {
        list: ListArgs,
        /// The plugin type; only csi is valid
        kind: Option<String> = named("type").value("type"),
        /// Display only the summary
        short: bool,
        /// Also display capabilities and topologies
        verbose: bool,
        /// ID or prefix; without one, plugins are listed.
        id: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of plugins", run)
        .usage("[options] [<plugin>]")
        .example("-type=csi")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <plugin>"))
}

async fn run(args: &PluginStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.list.format)?;
    if !matches!(args.kind.as_deref().unwrap_or_default(), "" | "csi") {
        return Err(Failure::new("Error: -type must be csi or omitted"));
    }
    let client = client(&args.list.general)?;
    if let Some(prefix) = args.id.as_deref().filter(|id| !id.is_empty()) {
        let path = format!("/v1/plugin/csi/{}", path_segment(&super::find(&client, prefix).await?));
        let (plugin, _) = client
            .get_typed::<Plugin>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error querying plugin", &e))?;
        if let Some(raw) = &raw {
            return print_raw(console, raw, &plugin);
        }
        view::show(&plugin, args.verbose, args.short, console);
        return Ok(0);
    }
    let found = super::list(&client).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &found);
    }
    console.line(console.heading("Container Storage Interface"));
    if found.is_empty() {
        console.error("No CSI plugins");
        return Ok(0);
    }
    console.line(view::table(&found));
    Ok(0)
}
