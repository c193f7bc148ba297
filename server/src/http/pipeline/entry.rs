//! What every request passes where it enters an agent: the audit log and the limits on its caller.
//!
//! A request that one server forwards to another has passed here before, and does not again.

use std::sync::Arc;

use futures::StreamExt;
use http::StatusCode;
use state::State;

use super::throttle::OpenRequest;
use crate::HttpOptions;
use crate::audit::Pending;
use crate::http::HttpApp;
use app::access::Requester;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;
use app::requests::message::{Body, Origin, Request, Response};

/// The paths below `/v1/acl/` that give a token to a caller without one.
const LOGINS: [&str; 5] =
    ["login", "oidc/auth-url", "oidc/complete-auth", "token/onetime/exchange", "bootstrap"];

/// A server, or a client-only agent.
pub(crate) trait Receiver: Sync {
    fn options(&self) -> &HttpOptions;
    /// `None` without a server.
    fn replicated_state(&self) -> Option<Arc<State>>;
    fn identify(&self, request: &Request) -> impl Future<Output = Requester> + Send;
}

impl Receiver for HttpApp {
    fn options(&self) -> &HttpOptions {
        &self.http_options
    }

    fn replicated_state(&self) -> Option<Arc<State>> {
        Some(self.state())
    }

    async fn identify(&self, request: &Request) -> Requester {
        self.access().requester(&crate::http::handlers::ui::secret(self, request).await).await
    }
}

/// An admitted request.
#[derive(Default)]
pub(crate) struct Entry {
    audit: Option<Pending>,
    open: Option<OpenRequest>,
}

impl Entry {
    /// Logs and counts a request. A refusal has been logged as its outcome.
    pub(crate) async fn admit(
        agent: &impl Receiver,
        request: &Request,
        origin: Origin,
    ) -> Result<Entry, ApiError> {
        let HttpOptions { limits, throttle, audit, .. } = agent.options();
        let has_limits = limits.http_max_requests_per_second > 0 || limits.http_max_open_requests > 0;
        // A load balancer would take a refused health check for a failure.
        let is_counted = has_limits && request.path != "/v1/agent/health";
        let requester = if is_counted || audit.is_some() {
            Box::pin(agent.identify(request)).await
        } else {
            Requester::default()
        };
        let mut entry = Entry::default();
        if let Some(audit) = audit {
            entry.audit =
                Box::pin(audit.received(request, origin, &requester, agent.replicated_state())).await?;
        }
        let login = if is_login(&request.path) { throttle.login(limits, origin.ip()) } else { Ok(()) };
        match login
            .and_then(|()| is_counted.then(|| throttle.request(limits, &requester, origin.ip())).transpose())
        {
            Ok(open) => Ok(Entry { open, ..entry }),
            Err(error) => {
                if let ApiError::Throttled { text, .. } = &error {
                    transport::log_refusal(origin.ip(), text);
                }
                Err(entry.fail(error).await)
            }
        }
    }

    /// Logs the outcome. A streamed response stays an open request until it ends.
    pub(crate) async fn finish(mut self, answer: Result<Response, ApiError>) -> Result<Response, ApiError> {
        let mut response = match answer {
            Ok(response) => self.log(response).await?,
            Err(error) => return Err(self.fail(error).await),
        };
        response.body = match (response.body, self.open) {
            (Body::Stream(parts), Some(open)) => {
                Body::Stream(parts.scan(open, |_, part| std::future::ready(Some(part))).boxed())
            }
            (body, _) => body,
        };
        Ok(response)
    }

    /// Like [`Entry::finish`], for an exec stream.
    pub(crate) async fn finish_exec(
        mut self,
        opened: Result<ExecStream, ApiError>,
    ) -> Result<ExecStream, ApiError> {
        let mut stream = match opened {
            Ok(stream) => stream,
            Err(error) => return Err(self.fail(error).await),
        };
        self.log(Response::empty(StatusCode::from_u16(stream.status).unwrap_or(StatusCode::BAD_GATEWAY)))
            .await?;
        if let Some(open) = self.open {
            stream = stream.until(async move {
                // The request counts as open for as long as the stream is.
                let _open = open;
                std::future::pending().await
            });
        }
        Ok(stream)
    }

    async fn fail(mut self, error: ApiError) -> ApiError {
        self.log(error.clone().into_response()).await.err().unwrap_or(error)
    }

    async fn log(&mut self, response: Response) -> Result<Response, ApiError> {
        if let Some(pending) = self.audit.take() {
            let outcome = pending.outcome(&response);
            Box::pin(pending.complete(outcome)).await?;
        }
        Ok(response)
    }
}

fn is_login(path: &str) -> bool {
    let is_listed = |path: &str| path.strip_prefix("/v1/acl/").is_some_and(|rest| LOGINS.contains(&rest));
    is_listed(path) || (path.contains('%') && is_listed(&api::query::percent_decode(path, false)))
}
