//! Handlers for `/v1/operator/notifications`.

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn read(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    Ok(request.respond(&app.notifier().describe().await?))
}

pub(crate) async fn change(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    let index = app.notifier().change(api::json::from_slice(&request.body)?).await?;
    Ok(read(app, request).await?.with_header("x-nomad-index", index))
}

pub(crate) async fn remove(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    let index = app.notifier().remove().await?;
    Ok(read(app, request).await?.with_header("x-nomad-index", index))
}

pub(crate) async fn test(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    Ok(request.respond(&app.notifier().test().await?))
}
