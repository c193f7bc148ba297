//! `plugin`: inspect plugins.

mod status;
mod view;

use crate::console::Failure;
use crate::definition::Command;
use crate::http::ApiClient;
use api::csi::PluginStub;

pub(super) fn command() -> Command {
    let subcommands = vec![status::command()];
    Command::group("plugin", "Inspect plugins", subcommands)
}

async fn list(client: &ApiClient) -> Result<Vec<PluginStub>, Failure> {
    let found = client.get_typed("/v1/plugins", &[("type", "csi")]).await;
    found.map(|(found, _)| found).map_err(|e| Failure::because("Error querying CSI plugins", &e))
}

/// The id of the plugin that has it, or else of the only one whose id begins with it.
pub(super) async fn find(client: &ApiClient, prefix: &str) -> Result<String, Failure> {
    let mut found = list(client).await?;
    found.retain(|plugin| plugin.id.starts_with(prefix));
    match crate::find::exact_or_only(&found, |plugin| plugin.id == prefix) {
        Some(at) => Ok(found.swap_remove(at).id),
        None if found.is_empty() => Err(Failure::new(format!(
            "Error querying CSI plugins: No plugins(s) with prefix or ID {prefix:?} found"
        ))),
        None => Err(Failure::new(format!(
            "Prefix matched multiple plugins\n\n{}",
            crate::find::first_rows(&view::table(&found))
        ))),
    }
}
