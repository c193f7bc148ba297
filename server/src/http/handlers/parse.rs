//! The handler for `/v1/jobs/parse`, which converts a job file to JSON.

use std::sync::Arc;

use api::parse::ParseRequest;
use jobspec::{Cancel, Given, Options};
use serde_json::Value;

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// The file name shown in diagnostics.
const NAME: &str = "input.hcl";

pub(crate) async fn job_file(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: ParseRequest = api::json::from_slice(&request.body)?;
    if body.job_hcl.is_empty() {
        return Err(ApiError::BadRequest("Job spec is empty".to_owned()));
    }
    let app = app.clone();
    let cancel = Cancel::default();
    // This future is dropped when its caller leaves.
    let _ends_the_parse = cancel.on_drop();
    let turn = app.long_work.turn(&request.caller.team()).await;
    let job = turn.run(move || parse(&app, body, &cancel)).await?;
    Ok(request.respond(&job))
}

fn parse(app: &HttpApp, body: ParseRequest, cancel: &Cancel) -> Result<Value, ApiError> {
    let variables = Given::File { name: NAME.to_owned(), text: body.variables };
    let flags = body.variable_flags.0.into_iter().map(|(name, value)| Given::Argument { name, value });
    let options = Options {
        given: std::iter::once(variables).chain(flags).collect(),
        undeclared_is_error: false,
        files: None,
        mint: &|| app.mint.uuid().into_bytes(),
    };
    let request = jobspec::Request { cancel, canonicalize: body.canonicalize };
    jobspec::parse_request(NAME, &body.job_hcl, &options, request)
        .map_err(|diagnostics| ApiError::BadRequest(format!("Failed to parse job: {diagnostics}")))
}
