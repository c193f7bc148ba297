//! The interface's sockets. Each is an [`ExecStream`], so that it reaches a server through a client-only agent as an
//! exec does.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::mpsc;
use ui::Url;

use super::viewer::Viewer;
use super::visit::Visit;
use super::{logs, regions, rooms, terminal};
use crate::http::HttpApp;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;
use app::requests::message::Request;

pub(in crate::http) const PREFIX: &str = "/ui/socket/";
/// An empty message at this interval keeps proxies from closing a socket, and lets the browser notice a dead one.
const HEARTBEAT: Duration = Duration::from_secs(10);
/// Messages buffered in each direction.
const MESSAGES_MAX: usize = 2;

/// Sends messages to the browser. Each is JSON.
pub(super) type Output = mpsc::Sender<Bytes>;

/// Opens the socket that the path names. The future is boxed because a terminal opens an exec stream in turn.
pub(in crate::http) fn open<'a>(
    app: &'a Arc<HttpApp>,
    request: &'a Request,
) -> BoxFuture<'a, Result<ExecStream, ApiError>> {
    Box::pin(async move {
        super::require_enabled(app.options.ui.enabled)?;
        let viewer = Viewer::of(app, request).await;
        if let Some(region) = &viewer.region {
            return regions::socket(&viewer, region).await;
        }
        let url = Url::parse(request.param("page"));
        let visit = Visit { viewer, url, form: None, needs_consent: false, absence: None };
        let (input, from_browser) = mpsc::channel(MESSAGES_MAX);
        let (to_browser, output) = mpsc::channel(MESSAGES_MAX);
        let work = match request.path.strip_prefix(PREFIX) {
            Some("live") => rooms::watch(visit, to_browser.clone()).boxed(),
            Some("logs") => logs::follow(visit, to_browser.clone()).boxed(),
            Some("terminal") => match terminal::start(&visit.viewer).await? {
                exec if exec.status == 200 => terminal::relay(exec, from_browser, to_browser.clone()).boxed(),
                refusal => return Ok(refusal),
            },
            _ => return Err(ApiError::NoRoute),
        };
        runtime::task::spawn(async move {
            tokio::select! {
                _ = work => {}
                () = heartbeats(&to_browser) => {}
                () = to_browser.closed() => {}
            }
        });
        Ok(ExecStream { status: 200, input, output })
    })
}

async fn heartbeats(output: &Output) {
    while output.send(Bytes::from_static(b"{}")).await.is_ok() {
        tokio::time::sleep(HEARTBEAT).await;
    }
}
