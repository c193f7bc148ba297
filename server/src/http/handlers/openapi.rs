//! The handler for `/v1/openapi.json`.

use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use http::StatusCode;

use crate::http::HttpApp;
use crate::http::routes;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Built once, because the route table is constant.
static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| routes::openapi_document().to_string().into());

/// OpenAPI 3.1, made from the route table and the types of the API.
pub(crate) async fn document(_: &Arc<HttpApp>, _: &Request) -> Result<Response, ApiError> {
    Ok(Response::typed(StatusCode::OK, "application/json", DOCUMENT.clone()))
}
