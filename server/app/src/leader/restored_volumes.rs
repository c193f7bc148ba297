//! Asks each CSI plugin where its volumes are attached, once after a restore.

use std::sync::Arc;
use std::time::Duration;

use model::csi::call::{ControllerCall, Reply};
use state::{Command, Operation};

use crate::App;
use crate::requests::error::ApiError;
use crate::volumes::unexpected_reply;

const LOOK_EVERY: Duration = Duration::from_millis(250);
const PAGE_ENTRIES: i32 = 500;
/// A plugin whose list never ends must not hold up its volumes.
const PAGES_MAX: usize = 200;

/// Ends when all plugins have been asked. A restore begins a new tenure, which runs this again.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    let plugins = app.state().takeover().map(|takeover| takeover.unasked_plugins.clone()).unwrap_or_default();
    futures::future::join_all(plugins.iter().map(|plugin| ask(&app, tenure, plugin))).await;
}

async fn ask(app: &Arc<App>, tenure: u64, plugin: &str) {
    while !app.state().knows_attachments(plugin) {
        tokio::time::sleep(LOOK_EVERY).await;
        if app.state().awaits_nodes() || app.state().controller_of(plugin).is_err() {
            continue;
        }
        let attached = list(app, plugin).await.unwrap_or_else(|error| {
            tracing::warn!(
                plugin,
                ?error,
                "the plugin does not list its attachments; `volume detach` ends one that no node has mounted"
            );
            Vec::new()
        });
        let operation = Operation::CompareAttachments { tenure, plugin_id: plugin.to_owned(), attached };
        super::orders::commit(app, Command::Operate { operation }).await;
    }
}

async fn list(app: &Arc<App>, plugin: &str) -> Result<Vec<(String, String)>, ApiError> {
    let (mut attached, mut starting_token) = (Vec::new(), String::new());
    for _ in 0..PAGES_MAX {
        let call = ControllerCall::ListVolumes { max_entries: PAGE_ENTRIES, starting_token };
        let reply = app.csi().call_controller(plugin, |can| can.list_volumes, call).await?;
        let Reply::Volumes { volumes, next_token } = reply else { return Err(unexpected_reply()) };
        for volume in volumes {
            attached
                .extend(volume.published_nodes.into_iter().map(|node| (volume.external_id.clone(), node)));
        }
        if next_token.is_empty() {
            break;
        }
        starting_token = next_token;
    }
    Ok(attached)
}
