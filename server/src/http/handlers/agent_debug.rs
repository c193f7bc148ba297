//! What a server tells about its host and process. As in Nomad, these routes need ACLs or `enable_debug`.

use http::StatusCode;
use serde_json::json;

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Leaves out the environment, which often holds secrets.
pub(crate) async fn host(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    if let Some(refusal) = closed(app) {
        return Ok(refusal);
    }
    only_this_server(request)?;
    let mut data = json!({});
    for (name, path) in [("OS", "/proc/version"), ("Hosts", "/etc/hosts"), ("ResolvConf", "/etc/resolv.conf")]
    {
        data[name] = tokio::fs::read_to_string(path).await.unwrap_or_else(|error| error.to_string()).into();
    }
    Ok(request.respond(&json!({ "AgentID": app.options.raft.name, "HostData": data })))
}

/// Of Go's profiles only the command line exists. It shows the flags without their values, which may be secrets.
pub(crate) async fn profile(app: &HttpApp, request: &Request, name: &str) -> Result<Response, ApiError> {
    if let Some(refusal) = closed(app) {
        return Ok(refusal);
    }
    only_this_server(request)?;
    if name != "cmdline" {
        return Err(ApiError::Unsupported("Drover is not written in Go and has no such profile"));
    }
    let words: Vec<_> = std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
    let shown = words.iter().enumerate().filter(|(at, word)| *at < 2 || word.starts_with('-'));
    Ok(Response::text(
        StatusCode::OK,
        Vec::from_iter(shown.filter_map(|(_, word)| word.split('=').next())).join("\0"),
    ))
}

fn closed(app: &HttpApp) -> Option<Response> {
    let is_open = app.acls_enabled() || app.http_options.debug;
    (!is_open).then(|| ApiError::Forbidden("Permission denied".to_owned()).into_response())
}

fn only_this_server(request: &Request) -> Result<(), ApiError> {
    match (request.param("node_id"), request.param("server_id")) {
        ("", "") => Ok(()),
        _ => Err(ApiError::Unsupported(
            "a server answers this only about itself: leave out node_id and server_id",
        )),
    }
}
