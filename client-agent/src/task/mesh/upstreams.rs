//! Hears from a running proxy which of its upstreams keep failing, and words that as a task event.

use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt};
use model::{EventKind, TaskEvent, TaskState};
use sidecar::settings::FailingUpstreams;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::UnixStream;
use workdir::TaskDirs;

use crate::clock::now_ns;
use crate::task::config::TaskSite;

const RETRY: Duration = Duration::from_secs(5);
const LINE_BYTES_MAX: u64 = 1 << 20;
const UPSTREAMS_SHOWN: usize = 5;

/// An event for each report. There is none for a task that is no proxy, or for a proxy of 0.4.0.
pub(crate) fn follow(site: &TaskSite) -> BoxStream<'static, TaskEvent> {
    let Some(service) = site.task.proxy_for().map(ToOwned::to_owned) else { return stream::empty().boxed() };
    let reports = stream::once(connect(site.dirs.clone())).flat_map(|proxy| {
        stream::unfold(BufReader::new(proxy), |mut proxy| async move {
            let mut line = String::new();
            (&mut proxy).take(LINE_BYTES_MAX).read_line(&mut line).await.ok()?;
            Some((serde_json::from_str(&line).ok()?, proxy))
        })
    });
    reports.map(move |failing: FailingUpstreams| event(&service, &failing)).fuse().boxed()
}

/// False if the task's events say the same already, as they do after a restart of the agent.
pub(crate) fn is_news(event: &TaskEvent, state: &TaskState) -> bool {
    match state.failing_upstreams() {
        Some(told) => told.display_message != event.display_message,
        None => event.kind == EventKind::UpstreamUnavailable,
    }
}

async fn connect(dirs: TaskDirs) -> UnixStream {
    loop {
        if let Ok(proxy) = super::ask_for_reports(&dirs) {
            return proxy;
        }
        tokio::time::sleep(RETRY).await;
    }
}

fn event(service: &str, failing: &FailingUpstreams) -> TaskEvent {
    if failing.is_empty() {
        return TaskEvent::new(
            EventKind::UpstreamAvailable,
            now_ns(),
            "Calls to upstreams no longer fail".to_owned(),
        );
    }
    let shown = failing.iter().take(UPSTREAMS_SHOWN);
    let mut sentences = Vec::from_iter(
        shown.map(|(upstream, why)| format!("Calls from {service} to {upstream} keep failing: {why:.200}")),
    );
    if failing.len() > UPSTREAMS_SHOWN {
        sentences.push(format!("In all, {} upstreams fail", failing.len()));
    }
    TaskEvent::new(EventKind::UpstreamUnavailable, now_ns(), sentences.join(". "))
}
