//! Ensures that the cluster has a root key and that the leader holds it. This runs alongside the tenure, because
//! generating a key is slow and only variables and identities need it.

use std::sync::Arc;
use std::time::Duration;

use crate::App;

const RETRY: Duration = Duration::from_secs(1);

/// Runs until there is a key, or until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>) {
    loop {
        let active = app.state().root_keys().find(|key| key.active).cloned();
        if let Some(key) = active
            && app.keys().key(&key.id).await.is_some()
        {
            return;
        }
        match app.keys().rotate_key().await {
            Ok((_, id)) => tracing::info!(key = id, "generated root key"),
            Err(error) => {
                tracing::warn!(?error, "failed to generate root key; will retry");
                tokio::time::sleep(RETRY).await;
            }
        }
    }
}
