//! `GET /v1/agent/monitor`: the log of this agent from now on.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::stream::{self, StreamExt};
use runtime::trace::{Monitor, MonitorError};
use serde_json::json;

use super::HttpAnswer;
use super::query::Query;
use super::responder::Responder;

/// An idle stream sends an empty frame at this interval.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// Follows the log. A request for another agent gets 404, on which the HTTP server passes it to a server.
pub(super) fn answer(responder: &Responder, query: &Query) -> Result<HttpAnswer, HttpAnswer> {
    let node = query.get("node_id");
    if !query.get("server_id").is_empty() || !(node.is_empty() || node == responder.node.id().text()) {
        return Err(HttpAnswer::text(404, "the request names another agent, and no server was reached"));
    }
    let (json, plain) = (flag(query, "log_json")?, flag(query, "plain")?);
    let monitor = Monitor::watch(query.get("log_level"), json).map_err(|error| match error {
        MonitorError::Level(_) => HttpAnswer::text(400, error.to_string()),
        MonitorError::Many => HttpAnswer::text(429, error.to_string()),
    })?;
    let chunks = stream::unfold(monitor, move |mut monitor| async move {
        let chunk = if plain { monitor.next().await? } else { frame(&mut monitor).await? };
        Some((Bytes::from(chunk), monitor))
    });
    Ok(HttpAnswer::stream(!plain, chunks.take_until(responder.cancel.clone().cancelled_owned()).boxed()))
}

fn flag(query: &Query, name: &str) -> Result<bool, HttpAnswer> {
    gotext::strconv::parse_bool_or(query.get(name), false)
        .map_err(|why| HttpAnswer::text(400, format!("Unknown option for {}: {why}", name.replace('_', " "))))
}

async fn frame(monitor: &mut Monitor) -> Option<String> {
    Some(match tokio::time::timeout(HEARTBEAT, monitor.next()).await {
        Ok(line) => json!({ "Data": STANDARD.encode(line?) }).to_string(),
        Err(_silent) => "{}".to_owned(),
    })
}
