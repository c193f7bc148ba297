//! Stops a job, and a multiregion job also in its other regions.

use bytes::Bytes;
use http::Method;
use model::id::JobKey;

use crate::Jobs;
use crate::jobs::JobWriteResult;
use crate::requests::error::ApiError;
use crate::requests::message::CopyOrder;
use crate::requests::message::Request;

/// How a caller wants a job to be stopped.
pub struct Stop {
    pub purge: bool,
    /// In all regions of its `multiregion` block.
    pub global: bool,
    pub no_shutdown_delay: bool,
    /// 0 for the job's own.
    pub eval_priority: i64,
}

impl Jobs<'_> {
    /// Returns `None` if another region has ordered the stop of its job, and that id is another job's here.
    ///
    /// # Errors
    /// Also if the job is stopped here, but not in all of its regions.
    pub async fn stop_job(
        self,
        request: &Request,
        key: JobKey,
        stop: Stop,
    ) -> Result<Option<JobWriteResult>, ApiError> {
        let [earlier, later] = match request.copy_order() {
            Some(_) if self.app.state().job(&key).is_none_or(|job| job.multiregion.is_none()) => {
                return Ok(None);
            }
            None if stop.global => self.other_regions_of(&key),
            _ => Default::default(),
        };
        let stop_here = |purge| self.deregister_job(&request.caller, key.clone(), purge, stop.eval_priority);
        let mut failures = self.stop_in(&later, request).await;
        if stop.no_shutdown_delay {
            self.app.nodes().skip_shutdown_delays(&key).await?;
        }
        if !earlier.is_empty() && stop.purge {
            stop_here(false).await?;
            failures.extend(self.stop_in(&earlier, request).await);
        }
        // The purge comes last, because a second attempt finds the other regions in this region's copy.
        let written = stop_here(stop.purge && failures.is_empty()).await?;
        if !stop.purge {
            failures.extend(self.stop_in(&earlier, request).await);
        }
        if !failures.is_empty() {
            let failures = failures.join("; ");
            return Err(ApiError::Refused(format!(
                "the job is stopped here, but not everywhere; try again: {failures}"
            )));
        }
        Ok(Some(written))
    }

    /// The regions before this one in the job's block, and those after it.
    fn other_regions_of(self, key: &JobKey) -> [Vec<String>; 2] {
        let block = self.app.state().job(key).and_then(|job| job.multiregion.clone()).unwrap_or_default();
        let mut names = block.names().map(str::to_owned);
        [names.by_ref().take_while(|name| name != self.app.regions().own()).collect(), names.collect()]
    }

    /// Passes a request that stops a job to these regions, and returns the failures. The last region comes first, so
    /// that stopping one does not give the next its turn.
    async fn stop_in(self, regions: &[String], request: &Request) -> Vec<String> {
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
