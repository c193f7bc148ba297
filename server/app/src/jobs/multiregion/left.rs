//! Finds the regions of a job whose new block keeps none of them.
//!
//! No copy in the new regions knows of them, so the region that the caller has addressed is asked. Asking all regions
//! would stop another job that only has the same id.

use api::job::Job;
use api::plan::PlanRequest;
use http::{Method, StatusCode};
use model::id::JobKey;

use crate::Jobs;
use crate::jobs::plan::{EncodedPlan, LeftRegions};
use crate::requests::error::ApiError;
use crate::requests::message::Request;
use crate::requests::message::namespace_or_default;

/// The addressed region has not shown its copy.
#[derive(Debug, thiserror::Error)]
#[error("Region \"{region}\" has not said whether it runs the job ({why}). If it does, stop the job there.")]
pub(super) struct CopyUnknown {
    region: String,
    why: String,
}

impl Jobs<'_> {
    /// Plans a job in this region, and names the regions that it would leave altogether.
    pub async fn plan_with_left_regions(
        self,
        request: &Request,
        body: PlanRequest,
    ) -> Result<EncodedPlan, ApiError> {
        let in_regions = body.job.as_ref().filter(|job| !job.was_read_back()).and_then(|job| {
            let namespace = namespace_or_default(request.namespace());
            Some((job.multiregion.clone()?, JobKey::new(namespace, job.id.as_deref()?)))
        });
        let left = async {
            let Some((block, key)) = in_regions else { return LeftRegions::default() };
            let kept = Vec::from_iter(block.names());
            match Box::pin(self.left_regions(request, &key, &kept)).await {
                Ok(names) => {
                    LeftRegions { warnings: names.iter().map(|region| will_stop(region)).collect(), names }
                }
                Err(unknown) => LeftRegions { warnings: vec![unknown.to_string()], names: Vec::new() },
            }
        };
        self.plan_job(&request.caller, body, request.namespace(), left).await
    }

    /// The regions in the block of the addressed region's copy, if that runs and `kept` has none of them.
    pub(super) async fn left_regions(
        self,
        request: &Request,
        key: &JobKey,
        kept: &[&str],
    ) -> Result<Vec<String>, CopyUnknown> {
        let region = request.param("region");
        if kept.contains(&region) || !self.app.regions().knows(region) {
            return Ok(Vec::new());
        }
        let copy = self.copy_in(region, request, key).await;
        let copy = copy.map_err(|error| CopyUnknown { region: region.to_owned(), why: error.text() })?;
        let block =
            copy.filter(|job| job.stop != Some(true)).and_then(|job| job.multiregion).unwrap_or_default();
        let keeps_one = block.names().any(|name| kept.contains(&name));
        Ok(if keeps_one { Vec::new() } else { block.names().map(str::to_owned).collect() })
    }

    /// Reads another region's copy with the caller's token.
    async fn copy_in(self, region: &str, request: &Request, key: &JobKey) -> Result<Option<Job>, ApiError> {
        let mut read = super::stop::request_like(request, Method::GET, key);
        read.headers.remove(http::header::ACCEPT_ENCODING);
        let answer = self.app.regions().forward_to_region(region, &read, false, None).await?;
        let body = answer.body.whole().await?;
        match answer.status {
            StatusCode::OK => Ok(Some(api::json::from_slice(&body)?)),
            StatusCode::NOT_FOUND => Ok(None),
            _ => Err(ApiError::Internal(String::from_utf8_lossy(&body).into_owned())),
        }
    }
}

/// What a plan says about a region that the job leaves.
pub(super) fn will_stop(region: &str) -> String {
    format!("Region \"{region}\" is no longer in the multiregion block. The job will be stopped there.")
}
