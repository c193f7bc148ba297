//! Stops a multiregion job in its other regions.

use std::sync::Arc;

use bytes::Bytes;
use http::Method;
use model::id::JobKey;

use super::CopyOrder;
use crate::app::App;
use crate::message::Request;

impl App {
    /// Passes a request that stops the job to the other regions of its block. Returns why it failed in each where it did.
    pub(crate) async fn stop_in_other_regions(
        self: &Arc<Self>,
        request: &Request,
        key: &JobKey,
    ) -> Vec<String> {
        let Some(block) = self.state().job(key).and_then(|job| job.multiregion.clone()) else {
            return Vec::new();
        };
        let mut failures = Vec::new();
        // The last region comes first, so that stopping one region does not give the next its turn.
        for region in block.regions.iter().rev().filter(|region| region.name != self.regions().own()) {
            let stopped = self.order_copy(&region.name, request, CopyOrder::Stop).await;
            failures.extend(stopped.err().map(|error| error.text()));
        }
        failures
    }
}

/// A request of the same caller that stops the job.
pub(super) fn request_like(request: &Request, key: &JobKey) -> Request {
    let [id, namespace] = [key.id(), key.namespace()].map(api::query::percent_encode);
    let target = format!("/v1/job/{id}?namespace={namespace}");
    let stop = Request::new(Method::DELETE, &target, request.headers.clone(), Bytes::new(), 0);
    Request { caller: request.caller.clone(), ..stop }
}
