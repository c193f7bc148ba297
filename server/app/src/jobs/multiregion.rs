//! Registers and stops a job in all its regions. See `docs/internals/multiregion.md`.
//!
//! The leader that gets the request passes it to each region with a [`CopyOrder`] and the user's own token. So every
//! region authorizes and admits its copy like any other job.

mod copy;
mod left;
mod stop;

pub use stop::Stop;

use std::collections::BTreeSet;

use api::jobs::RegisterRequest;
use http::{Method, StatusCode};
use model::ErrorCode;
use model::id::{JobKey, RolloutId};
use model::job::Multiregion;
use sorting::Inserted;

use self::copy::{Checked, CopyAnswer};
use super::JobWriteResult;
use crate::requests::error::ApiError;
use crate::requests::message::{CopyOrder, Request, Response};
use crate::{App, Jobs};

/// How often a registration begins again because another one of the same job came between.
const TRIES: u32 = 5;

/// A registration on its way to the regions.
struct Registration<'a> {
    app: &'a App,
    request: &'a Request,
    body: &'a RegisterRequest,
    path_id: &'a str,
    regions: Vec<&'a str>,
}

impl Jobs<'_> {
    /// Registers a copy of the job in each region of its block. Returns the result of this region's.
    pub async fn register_in_regions(
        self,
        request: &Request,
        body: &RegisterRequest,
        block: &Multiregion,
        path_id: &str,
    ) -> Result<JobWriteResult, ApiError> {
        let all = Registration { app: self.app, request, body, path_id, regions: block.names().collect() };
        let mut conflict = None;
        for _ in 0..if body.enforce_index.0 { 1 } else { TRIES } {
            let checks = all.check().await?;
            match all.register(&checks).await? {
                Ok(mut written) => {
                    all.stop_removed(&checks, &mut written).await;
                    return Ok(written);
                }
                Err(error) => conflict = Some(error),
            }
        }
        Err(conflict.unwrap_or(ApiError::Busy))
    }
}

impl Registration<'_> {
    /// Has every region check its copy, in the block's order. This region comes first in time, so that a caller without
    /// rights reaches no other, and an invalid job gets the usual answer.
    async fn check(&self) -> Result<Vec<Checked>, ApiError> {
        let (regions, jobs) = (self.app.regions(), self.app.jobs());
        let enforce_index = self.body.enforce_index.0.then_some(self.body.job_modify_index);
        let own = jobs.check_copy(self.request, self.body.clone(), self.path_id, enforce_index).await?;
        if let Some(lost) = self.regions.iter().find(|region| !regions.is_alive(region)) {
            return Err(ApiError::Internal(format!("No path to region \"{lost}\"")));
        }
        let asked: Vec<_> = self.regions.iter().map(|region| self.check_in(region, &own)).collect();
        futures::future::try_join_all(asked).await
    }

    async fn check_in(&self, region: &str, own: &Checked) -> Result<Checked, ApiError> {
        if region == self.app.regions().own() {
            return Ok(own.clone());
        }
        match self
            .order(
                region,
                CopyOrder::Check { as_new: self.body.enforce_index.0 && self.body.job_modify_index == 0 },
            )
            .await?
        {
            CopyAnswer::Checked(checked) => Ok(checked),
            other => Err(ApiError::Internal(format!("unexpected answer of region {region}: {other:?}"))),
        }
    }

    /// Registers the copies in the block's order, so that of two registrations at a time one mostly yields before it
    /// has written anything. The inner error says that the job has changed since its check.
    async fn register(&self, checks: &[Checked]) -> Result<Result<JobWriteResult, ApiError>, ApiError> {
        let in_step = checks.windows(2).all(|pair| pair[0].rollout == pair[1].rollout);
        let is_done = checks
            .iter()
            .all(|check| check.unchanged && !check.has_failed && (in_step || !check.takes_turns));
        let rollout = if is_done { RolloutId::NIL } else { RolloutId(self.app.mint.uuid()) };
        let version =
            checks.iter().filter_map(|check| check.version).max().map_or(0, |last| last.saturating_add(1));
        let mut own = None;
        for (done, (region, check)) in self.regions.iter().zip(checks).enumerate() {
            let order = CopyOrder::Register { rollout, version, enforce_index: check.job_modify_index };
            let partial = |error: ApiError| match &self.regions[..done] {
                done if done.is_empty() || is_done => error,
                done => ApiError::OutcomeUnknown(format!(
                    "{}; the job is registered only in {}, where its deployment waits until it is run again",
                    error.read_by(&self.request.caller).text(),
                    done.join(", ")
                )),
            };
            match self.order(region, order).await.map_err(partial)? {
                CopyAnswer::Registered(written) if *region == self.app.regions().own() => own = Some(written),
                CopyAnswer::Registered(_) => {}
                _ => {
                    return Ok(Err(partial(ApiError::Refused(format!(
                        "region \"{region}\": the job has changed meanwhile"
                    )))));
                }
            }
        }
        let mut own = own.ok_or_else(crate::regions::no_path)?;
        let first = own.warnings.clone();
        for (region, check) in self.regions.iter().zip(checks) {
            if !check.warnings.is_empty() && check.warnings != first {
                own.warn(&format!("Region \"{region}\": {}", check.warnings));
            }
        }
        Ok(Ok(own))
    }

    /// Stops the job in the regions that the block no longer names, and says so in the warnings.
    async fn stop_removed(&self, checks: &[Checked], written: &mut JobWriteResult) {
        let Some(check) = checks.first() else { return };
        let key = JobKey::new(&check.namespace, &check.job_id);
        let left = self.app.jobs().left_regions(self.request, &key, &self.regions).await;
        let left = left.inspect_err(|unknown| written.warn(&unknown.to_string())).unwrap_or_default();
        let before = checks.iter().flat_map(|check| &check.regions).chain(&left).map(String::as_str);
        let removed: BTreeSet<_> = before.filter(|region| !self.regions.contains(region)).inserted();
        let request = stop::request_like(self.request, Method::DELETE, &key);
        for region in removed {
            let outcome = match self.app.jobs().order_copy(region, &request, CopyOrder::Stop).await {
                // The job there is no longer a copy of this one.
                Ok(answer) if answer.is_empty() => continue,
                Ok(_) => "The job was stopped there.".to_owned(),
                Err(error) => {
                    format!("The job still runs there ({}). Stop it with -region={region}.", error.text())
                }
            };
            written.warn(&format!("Region \"{region}\" is no longer in the multiregion block. {outcome}"));
        }
    }

    async fn order(&self, region: &str, order: CopyOrder) -> Result<CopyAnswer, ApiError> {
        if region == self.app.regions().own() {
            return self.app.jobs().carry_out(order, self.request, self.body.clone(), self.path_id).await;
        }
        let answer = self.app.jobs().order_copy(region, self.request, order).await?;
        serde_json::from_slice(&answer)
            .map_err(|error| ApiError::Internal(format!("region \"{region}\": {error}")))
    }
}

impl Jobs<'_> {
    /// Passes the request to another region with an order. Returns the body of its answer. An error names the region.
    async fn order_copy(
        self,
        region: &str,
        request: &Request,
        order: CopyOrder,
    ) -> Result<bytes::Bytes, ApiError> {
        let answer = self
            .app
            .regions()
            .forward_to_region(region, request, !matches!(order, CopyOrder::Check { .. }), Some(order))
            .await;
        let answer = answer.unwrap_or_else(ApiError::into_response);
        let code = answer.error_code();
        let Response { status, body, .. } = answer;
        let body = body.whole().await?;
        let text = format!("region \"{region}\": {}", String::from_utf8_lossy(&body));
        let error = match status {
            StatusCode::OK => return Ok(body),
            StatusCode::FORBIDDEN if request.caller.token().is_some_and(|token| !token.global) => {
                ApiError::Forbidden(format!("{text}; a multiregion job needs a global token"))
            }
            StatusCode::FORBIDDEN => ApiError::Forbidden(text),
            StatusCode::BAD_REQUEST => ApiError::BadRequest(text),
            StatusCode::TOO_MANY_REQUESTS => ApiError::try_later(text),
            _ => ApiError::Internal(text),
        };
        Err(match code {
            // A client agent would take `NoLeader` to be about this region, and try its other servers.
            ErrorCode::Other | ErrorCode::NoLeader => error,
            code => error.with_code(code),
        })
    }
}
