//! The handler for `/v1/validate/job`, which checks a job without registering it.

use std::sync::Arc;

use api::validate::{JobValidateRequest, JobValidateResponse};
use model::job::warnings::warnings_text;

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn job(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: JobValidateRequest = api::json::from_slice(&request.body)?;
    let (faults, warnings, mistakes) =
        app.jobs().validate_job(&request.caller, body.job, request.namespace())?;
    let answer = JobValidateResponse {
        driver_config_validated: true,
        error: if faults.is_empty() { String::new() } else { faults.to_string() },
        mistakes,
        validation_errors: (!faults.is_empty()).then(|| faults.lines().to_vec()),
        warnings: warnings_text(&warnings),
    };
    Ok(request.respond(&answer))
}
