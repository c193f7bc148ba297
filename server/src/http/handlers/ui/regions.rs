//! Passes pages and sockets on to the region that the viewer has chosen.
//!
//! Only the region that the browser talks to can open the token's cookie. It therefore signs the viewer in and out
//! itself, and sends the token along as a header.

use std::sync::Arc;

use http::{HeaderValue, Method};
use ui::{Absence, Regions};

use super::viewer::Viewer;
use crate::http::HttpApp;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Has `region` show the page or carry out the form.
pub(super) async fn page(viewer: &Viewer, region: &str) -> Result<Response, Absence> {
    let (app, request) = (&viewer.app, with_token(viewer));
    match Box::pin(app.regions().forward_to_region(region, &request, request.method != Method::GET, None))
        .await
    {
        Ok(response) => Ok(response),
        Err(ApiError::OutcomeUnknown(_)) => Err(Absence::OutcomeUnknown),
        Err(_) if app.regions().knows(region) => Err(Absence::Unreachable),
        Err(_) => Err(Absence::Unknown),
    }
}

pub(super) async fn socket(viewer: &Viewer, region: &str) -> Result<ExecStream, ApiError> {
    viewer.app.regions().open_stream_in_region(region, &with_token(viewer)).await
}

/// What pages are told about the regions.
pub(super) fn view(app: &Arc<HttpApp>, absence: Option<Absence>) -> Regions {
    let regions = app.regions();
    let authoritative = app.acls_enabled().then(|| app.options.authoritative_region.clone());
    Regions {
        own: regions.own().to_owned(),
        alive: regions.alive(),
        are_several: regions.are_several(),
        authoritative: authoritative.unwrap_or_default(),
        absence,
    }
}

fn with_token(viewer: &Viewer) -> Request {
    let mut request = viewer.request.clone();
    if let Some(secret) = HeaderValue::from_str(&viewer.secret).ok().filter(|secret| !secret.is_empty()) {
        request.headers.insert("x-nomad-token", secret);
    }
    request
}
