//! Stops a multiregion job in its other regions.

use std::sync::Arc;

use bytes::Bytes;
use http::Method;
use model::id::JobKey;

use super::CopyOrder;
use crate::App;
use crate::message::Request;

impl App {
    /// The regions before this one in the job's block, and those after it.
    pub fn other_regions_of(&self, key: &JobKey) -> [Vec<String>; 2] {
        let block = self.state().job(key).and_then(|job| job.multiregion.clone()).unwrap_or_default();
        let mut names = block.names().map(str::to_owned);
        [names.by_ref().take_while(|name| name != self.regions().own()).collect(), names.collect()]
    }

    /// Passes a request that stops a job to these regions, and returns the failures. The last region comes first, so
    /// that stopping one does not give the next its turn.
    pub async fn stop_in(self: &Arc<Self>, regions: &[String], request: &Request) -> Vec<String> {
        let mut failures = Vec::new();
        for region in regions.iter().rev() {
            let stopped = Box::pin(self.order_copy(region, request, CopyOrder::Stop)).await;
            failures.extend(stopped.err().map(|error| error.text()));
        }
        failures
    }
}

/// A request of the same caller that reads or stops the job.
pub(super) fn request_like(request: &Request, method: Method, key: &JobKey) -> Request {
    let [id, namespace] = [key.id(), key.namespace()].map(api::query::percent_encode);
    let target = format!("/v1/job/{id}?namespace={namespace}");
    let like = Request::new(method, &target, request.headers.clone(), Bytes::new(), 0);
    Request { caller: request.caller.clone(), ..like }
}
