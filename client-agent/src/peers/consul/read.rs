//! Follows a service or key in Consul with blocking queries, for templates.

mod polled;

use std::sync::Arc;
use std::time::Duration;

use config::Template as Settings;
use futures::TryFutureExt;
use runtime::Backoff;
use template::ConsulRead;
use tokio::time::sleep;

use super::{Api, Consul, segment};
use crate::peers::json_client::{Failure, JsonResponse, REQUEST_TIMEOUT};
use crate::peers::publisher::Publisher;

/// Keeps data that changes all the time from causing requests without a pause.
const QUERY_PAUSE: Duration = Duration::from_millis(100);

/// Publishes each new answer. While Consul is away, templates keep the last one. If there is none when
/// `consul_retry` is used up, the failure is the answer until Consul gives a better one.
pub(crate) async fn follow(
    consul: Arc<Consul>,
    read: ConsulRead,
    settings: Arc<Settings>,
    publisher: Publisher,
) {
    let path = format!("{}{}?dc={}", read.route, segment(&read.name), segment(&read.datacenter));
    let path = if read.recurse { format!("{path}&recurse") } else { path };
    let path = if read.near.is_empty() { path } else { format!("{path}&near={}", segment(&read.near)) };
    let (mut index, mut backoff) = (0, Backoff::new(Duration::from_millis(250), Duration::from_secs(10)));
    loop {
        // The task's token may have been replaced.
        let Some(api) = consul.api() else {
            sleep(backoff.next_delay()).await;
            continue;
        };
        match query(&api, &path, index, &settings)
            .and_then(|answer| polled::reduce(&api, &read, answer))
            .await
        {
            Ok(answer) => {
                index = number(&answer, "x-consul-index").max(1);
                publisher.publish(Ok(answer.body));
                backoff.reset();
                sleep(polled::pause(&read).unwrap_or(QUERY_PAUSE)).await;
            }
            Err(error) => {
                tracing::warn!(%error, "cannot read from Consul for a template; retrying");
                // A restarted Consul may count from the beginning.
                index = 0;
                let (repeated, usual) = (backoff.attempts(), backoff.next_delay());
                let retry = settings.consul_retry;
                if retry.is_some_and(|retry| retry.is_used_up(repeated)) && publisher.0.borrow().is_none() {
                    publisher.publish(Err(error.message));
                }
                sleep(retry.map_or(usual, |retry| retry.pause(repeated))).await;
            }
        }
    }
}

/// Waits for an answer after `index`. One that is staler than `max_stale` is replaced by that of Consul's leader.
async fn query(api: &Api, path: &str, index: u64, settings: &Settings) -> Result<JsonResponse, Failure> {
    let wait = settings.block_query_wait.clamp(Duration::from_secs(1), Duration::from_mins(10));
    let stale = if settings.max_stale.is_zero() { "" } else { "&stale" };
    let blocking = format!("{path}{stale}&wait={}s&index={index}", wait.as_secs());
    // Consul adds up to a sixteenth at random.
    let answer = api.send_within(&blocking, None, wait + wait / 16 + REQUEST_TIMEOUT).await?;
    let age = Duration::from_millis(number(&answer, "x-consul-lastcontact"));
    if stale.is_empty() || age <= settings.max_stale {
        return Ok(answer);
    }
    api.send(path, None, REQUEST_TIMEOUT).await
}

/// 0 if the header is missing.
pub(super) fn number(answer: &JsonResponse, header: &str) -> u64 {
    answer.headers.get(header).and_then(|value| value.to_str().ok()?.parse().ok()).unwrap_or(0)
}
