//! The person in front of a page: their token, their rights, and the `/v1` requests made in their name.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use http::{HeaderMap, HeaderValue};
use model::ErrorCode;
use ui::{Answer, Call, Rights, Session};

use crate::http::HttpApp;
use crate::http::handlers::client;
use crate::http::pipeline::entry::Entry;
use crate::http::pipeline::{address, destination, router};
use app::nodes::exec_stream::ExecStream;
use app::requests::caller::Denial;
use app::requests::error::ApiError;
use app::requests::forward::VISITOR_HEADER;
use app::requests::message::{Body, Request, Response};

/// How long a page waits for what it can do without, such as the usage that a silent client would report.
const OPTIONAL_LIMIT: Duration = Duration::from_secs(1);
const CALL_LIMIT: Duration = Duration::from_secs(60);
/// Largest streamed answer that is read into a page, in bytes.
const ANSWER_BYTES: usize = 32 << 20;

#[derive(Clone)]
pub(super) struct Viewer {
    pub(super) app: Arc<HttpApp>,
    /// The browser's request.
    pub(super) request: Request,
    /// The token's secret; empty without one.
    pub(super) secret: String,
    /// The region that the viewer has chosen, if it is another one. Their calls go there.
    pub(super) region: Option<String>,
}

impl Viewer {
    pub(super) async fn of(app: &Arc<HttpApp>, request: &Request) -> Viewer {
        let secret = super::secret(app, request).await;
        let region = destination::asked_for(app, request).map(str::to_owned);
        Viewer { app: app.clone(), request: request.clone(), secret, region }
    }

    /// What the viewer may do now. A token that is not valid has no rights, not even the anonymous ones.
    pub(super) async fn rights(&self) -> Rights {
        let caller = self.app.access().authenticate(&self.secret).await;
        let session = match caller {
            Ok(_) if !self.app.acls_enabled() => Session::Open,
            Ok(_) if self.secret.is_empty() => Session::Anonymous,
            Ok(_) => Session::SignedIn,
            Err(Denial::CutOff | Denial::Behind) => Session::Unconfirmed,
            Err(_) => Session::Expired,
        };
        Rights { granted: caller.unwrap_or_default().rights, session }
    }

    /// Passes a call through the audit log, the limits and the router, as if the viewer had sent it.
    pub(super) async fn send(&self, call: &Call) -> Response {
        let answer = async {
            let mut request = self.request_for(call);
            address::settle(&mut request)?;
            self.admit(&request).await?.finish(router::dispatch(&self.app, request).await).await
        };
        answer.await.unwrap_or_else(ApiError::into_response)
    }

    /// The same for an exec stream.
    pub(super) async fn exec(&self, call: &Call) -> Result<ExecStream, ApiError> {
        let request = client::parse_exec_request(&self.request_for(call))?;
        self.admit(&request).await?.finish_exec(client::open_exec_stream(&self.app, &request).await).await
    }

    /// Sends a call and reads its whole answer.
    pub(super) async fn ask(&self, call: &Call) -> Answer {
        let limit = if call.optional { OPTIONAL_LIMIT } else { CALL_LIMIT };
        let answered = tokio::time::timeout(limit, async { read(self.send(call).await).await }).await;
        answered.unwrap_or_else(|_| Answer {
            status: 504,
            code: ErrorCode::Other,
            body: format!("no answer within {limit:?}"),
        })
    }

    async fn admit(&self, request: &Request) -> Result<Entry, ApiError> {
        let origin =
            self.request.origin.ok_or_else(|| ApiError::Internal("the viewer has no address".into()))?;
        Entry::admit(&*self.app, request, origin).await
    }

    fn request_for(&self, call: &Call) -> Request {
        let mut headers = HeaderMap::new();
        headers.insert("user-agent", HeaderValue::from_static("Drover web interface"));
        if let Some(secret) = HeaderValue::from_str(&self.secret).ok().filter(|secret| !secret.is_empty()) {
            headers.insert("x-nomad-token", secret);
        }
        if let Some(visitor) = self.request.headers.get(VISITOR_HEADER) {
            headers.insert(VISITOR_HEADER, visitor.clone());
        }
        let separator = if call.target.contains('?') { '&' } else { '?' };
        let region = self.region.as_ref().map(|region| format!("{separator}region={}", ui::encode(region)));
        Request::new(
            call.method.parse().unwrap_or_default(),
            &format!("{}{}", call.target, region.unwrap_or_default()),
            headers,
            call.body.clone().into(),
            0,
        )
    }
}

pub(super) fn chunks(body: Body) -> BoxStream<'static, std::io::Result<bytes::Bytes>> {
    match body {
        Body::Full(bytes) => futures::stream::iter([Ok(bytes)]).boxed(),
        Body::Stream(chunks) => chunks,
    }
}

pub(super) async fn read(response: Response) -> Answer {
    let (mut chunks, mut body) = (chunks(response.body), Vec::new());
    while let Some(chunk) = chunks.next().await {
        match chunk {
            Ok(chunk) if body.len() < ANSWER_BYTES => body.extend_from_slice(&chunk),
            Ok(_) => {
                return Answer {
                    status: 502,
                    code: ErrorCode::Other,
                    body: format!("the answer exceeds {} MiB", ANSWER_BYTES >> 20),
                };
            }
            Err(error) => return Answer { status: 502, code: ErrorCode::Other, body: error.to_string() },
        }
    }
    let body = String::from_utf8_lossy(&body).into_owned();
    let code = if response.status.is_success() {
        ErrorCode::Other
    } else {
        ErrorCode::of(response.headers.get(ErrorCode::HEADER), &body)
    };
    Answer { status: response.status.as_u16(), code, body }
}
