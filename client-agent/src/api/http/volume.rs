//! Handles the leader's requests for dynamic host volumes. A change completes even if the request is cancelled.

use std::sync::Arc;

use super::HttpAnswer;
use super::responder::Responder;

/// `PUT /v1/client/volume`
pub(super) async fn put(responder: Arc<Responder>, body: &[u8]) -> HttpAnswer {
    match serde_json::from_slice(body) {
        Ok(volume) => finish(async move { responder.volumes.put(volume).await }).await,
        Err(error) => HttpAnswer::text(400, error.to_string()),
    }
}

/// `DELETE /v1/client/volume/:id`
pub(super) async fn delete(responder: Arc<Responder>, id: String) -> HttpAnswer {
    finish(async move { responder.volumes.delete(&id, |name| responder.registry.user_of_volume(name)).await })
        .await
}

async fn finish(change: impl Future<Output = Result<(), String>> + Send + 'static) -> HttpAnswer {
    match runtime::task::spawn(change).await.unwrap_or_else(|error| Err(error.to_string())) {
        Ok(()) => HttpAnswer::empty(),
        Err(error) => HttpAnswer::text(500, error),
    }
}
