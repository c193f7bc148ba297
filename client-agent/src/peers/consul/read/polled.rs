//! The two reads for templates for which Consul has no blocking query: its datacenters, and the name of its agent's node.

use std::time::Duration;

use futures::StreamExt;
use serde_json::Value;
use template::ConsulRead;

use crate::peers::consul::{Api, segment};
use crate::peers::json_client::{Failure, JsonResponse};

/// The pause of consul-template between two such reads.
const PAUSE: Duration = Duration::from_secs(15);
/// The time in which a datacenter has to name its leader.
const PROBE_LIMIT: Duration = Duration::from_secs(10);
const PROBES_AT_ONCE: usize = 8;

/// The pause after an answer; `None` for a read that blocks.
pub(super) fn pause(read: &ConsulRead) -> Option<Duration> {
    [ConsulRead::DATACENTERS, ConsulRead::OWN_NAME].contains(&read.route).then_some(PAUSE)
}

/// Reduces an answer to what the template has asked for. Other reads stay as they are.
pub(super) async fn reduce(
    api: &Api,
    read: &ConsulRead,
    mut answer: JsonResponse,
) -> Result<JsonResponse, Failure> {
    if read.route == ConsulRead::OWN_NAME {
        // The rest has counters, which would render the template again each time.
        answer.body = answer.body.pointer("/Config/NodeName").cloned().unwrap_or_default();
    } else if read.only_reachable {
        answer.body = reachable(api, answer.body).await?;
    }
    Ok(answer)
}

async fn reachable(api: &Api, all: Value) -> Result<Value, Failure> {
    let probes = futures::stream::iter(all.as_array().cloned().unwrap_or_default()).map(|name| async move {
        let path = format!("status/leader?dc={}", segment(name.as_str()?));
        let leader = api.send(&path, None, PROBE_LIMIT).await.ok()?.body;
        leader.as_str().is_some_and(|address| !address.is_empty()).then_some(name)
    });
    let found: Vec<Option<Value>> = probes.buffered(PROBES_AT_ONCE).collect().await;
    if found.contains(&None) {
        // If it is Consul's agent that has gone, the template keeps its last list.
        api.send(ConsulRead::DATACENTERS, None, PROBE_LIMIT).await?;
    }
    Ok(found.into_iter().flatten().collect())
}
