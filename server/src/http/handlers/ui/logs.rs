//! Merges the log streams of a page into one socket. Each stream is a `/v1` request with the viewer's token.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use futures::StreamExt;
use http::StatusCode;
use serde_json::{Value, json};
use tokio_util::task::AbortOnDropHandle;
use ui::LogSource;

use super::sockets::Output;
use super::viewer::{self, Viewer};
use super::visit::Visit;

/// How often the page's streams are listed again, to follow tasks that have started since.
const REFRESH: Duration = Duration::from_secs(1);
/// The time until the next request for a stream that has found no room.
const BUSY_PAUSE: Duration = Duration::from_secs(3);
/// A stream is read at most at a byte per this time, 1 MB/s, because a browser queues whatever it is sent.
const BYTE_TIME: Duration = Duration::from_micros(1);

pub(super) async fn follow(visit: Visit, output: Output) -> Option<()> {
    let mut streams = BTreeMap::new();
    loop {
        let sources = match visit.run(&ui::log_sources).await {
            Ok(sources) => sources,
            Err(refusal) => return send(&output, json!({ "error": refusal.reason() })).await,
        };
        let mut before = std::mem::take(&mut streams);
        for source in sources {
            let target = source.target.clone();
            let start = || {
                AbortOnDropHandle::new(runtime::task::spawn(copy(
                    visit.viewer.clone(),
                    source,
                    output.clone(),
                )))
            };
            let stream = before.remove(&target).unwrap_or_else(start);
            streams.insert(target, stream);
        }
        drop(before);
        tokio::time::sleep(REFRESH).await;
    }
}

async fn copy(viewer: Viewer, source: LogSource, output: Output) -> Option<()> {
    let LogSource { label, stream, target, .. } = &source;
    let mut response = viewer.send(&source.follow()).await;
    while response.status == StatusCode::TOO_MANY_REQUESTS {
        let reason = viewer::read(response).await.body;
        send(&output, json!({ "busy": format!("Trying again to read {label} {stream}: {reason}") })).await?;
        tokio::time::sleep(BUSY_PAUSE).await;
        response = viewer.send(&source.follow()).await;
    }
    if response.status != StatusCode::OK {
        let reason = viewer::read(response).await.body;
        return send(&output, json!({ "error": format!("Cannot read {label} {stream}: {reason}") })).await;
    }
    let mut chunks = viewer::chunks(response.body);
    while let Some(Ok(chunk)) = chunks.next().await {
        let data = BASE64_STANDARD.encode(&chunk);
        send(&output, json!({ "source": target, "label": label, "stream": stream, "data": data })).await?;
        tokio::time::sleep(BYTE_TIME * u32::try_from(chunk.len()).ok()?).await;
    }
    send(&output, json!({ "error": format!("The stream {label} {stream} has ended.") })).await
}

async fn send(output: &Output, message: Value) -> Option<()> {
    output.send(message.to_string().into()).await.ok()
}
