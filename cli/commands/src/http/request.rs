//! Builds a request with the caller's credentials and sends it to the first agent that takes it.

use super::agents::{Agent, ConnectErrors};
use super::{ApiClient, Call, HttpError, busy};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request};
use http_body_util::Full;
use hyper_util::client::legacy::Error as ClientError;
use model::ErrorCode;
use tower::ServiceExt;
use tower_http::follow_redirect::FollowRedirect;
use tower_http::follow_redirect::policy::{Action, Attempt, Limited, PolicyExt, clone_body_fn, redirect_fn};
use url::{Position, Url};

pub(super) type Response = http::Response<hyper::body::Incoming>;

impl ApiClient {
    /// Sends a request and follows redirects within its server. `headers` replace the client's own of the same name.
    pub(super) async fn ask(
        &self,
        method: Method,
        url_at: impl Fn(&Agent) -> String,
        headers: HeaderMap,
        body: Bytes,
    ) -> Result<(Response, Call), HttpError> {
        let attempt = || self.ask_once(&method, &url_at, &headers, &body);
        busy::retry(attempt, |(response, _)| busy::asked_pause(response)).await
    }

    async fn ask_once(
        &self,
        method: &Method,
        url_at: &impl Fn(&Agent) -> String,
        headers: &HeaderMap,
        body: &Bytes,
    ) -> Result<(Response, Call), HttpError> {
        let mut unreached = ConnectErrors::default();
        let mut refusal = None;
        for (at, agent) in self.agents.in_turn() {
            let call =
                Call { method: method.clone(), url: url_at(agent), host: agent.address.host().to_owned() };
            let mut request = self.head(agent, &call)?.map(|()| Full::new(body.clone()));
            request.headers_mut().extend(headers.clone());
            let resend = clone_body_fn(|body: &Full<Bytes>| Some(body.clone()));
            let policy = Limited::default()
                .and::<_, Full<Bytes>, ClientError>(redirect_fn(|attempt| Ok(follows(attempt))));
            let policy = policy.and::<_, Full<Bytes>, ClientError>(resend);
            match FollowRedirect::with_policy(agent.http.clone(), policy).oneshot(request).await {
                Ok(response) if was_not_carried_out(&response) => {
                    refusal = refusal.or(Some((response, call)))
                }
                Ok(response) => {
                    self.agents.prefer(at);
                    let target = response.headers().get(http::header::LOCATION);
                    if let Some(target) = target.filter(|_| response.status().is_redirection()) {
                        return Err(call.failed(format!(
                            "the redirect to {target:?} is not followed; use that address if you trust it"
                        )));
                    }
                    return Ok((response, call));
                }
                Err(error) if error.is_connect() => unreached.add(call.unsent(&error)),
                Err(error) if method != Method::GET && has_lost_its_response(&error) => {
                    let cause = runtime::cause::innermost(&error);
                    return Err(call
                        .failed(format!("{cause}; the outcome is unknown, so the write may have happened")));
                }
                Err(error) => return Err(call.unsent(&error)),
            }
        }
        refusal.ok_or_else(|| unreached.error(&self.connection.context))
    }

    /// The request without its body.
    pub(super) fn head(&self, agent: &Agent, call: &Call) -> Result<Request<()>, HttpError> {
        agent.address.usable().map_err(|reason| call.failed(reason))?;
        let url = Url::parse(&call.url).map_err(|error| call.failed(error.to_string()))?;
        let host = &url[Position::BeforeHost..Position::BeforePath];
        let query = &url[Position::AfterPath..Position::AfterQuery];
        let uri = match super::escape::path_with_dots(&call.url) {
            Some(path) => format!("{}://{host}/{path}{query}", url.scheme()),
            None => format!("{}://{host}{}{query}", url.scheme(), url.path()),
        };
        let request = Request::builder().method(&call.method).uri(uri).body(());
        let mut request = request.map_err(|error| call.failed(error.to_string()))?;
        let own = [
            ("User-Agent", concat!("drover/", env!("CARGO_PKG_VERSION")).to_owned()),
            ("X-Nomad-Token", self.connection.token.clone()),
            ("Authorization", self.basic_auth(&url)),
        ];
        for (name, value) in self.headers.iter().chain(&own).filter(|(_, value)| !value.is_empty()) {
            let (Ok(key), Ok(value)) = (HeaderName::try_from(*name), HeaderValue::from_str(value)) else {
                return Err(call.failed(format!("{name} cannot be sent: it must be a single line")));
            };
            request.headers_mut().append(key, value);
        }
        Ok(request)
    }

    /// The header for the user in `NOMAD_HTTP_AUTH`, or else in the URL. Empty without one.
    fn basic_auth(&self, url: &Url) -> String {
        let in_url =
            api::query::percent_decode(&url[Position::BeforeUsername..Position::AfterPassword], false);
        let user: &str =
            if self.connection.http_auth.is_empty() { &in_url } else { &self.connection.http_auth };
        if user.is_empty() {
            return String::new();
        }
        let colon = if user.contains(':') { "" } else { ":" };
        format!("Basic {}", STANDARD.encode(format!("{user}{colon}")))
    }
}

fn was_not_carried_out(response: &Response) -> bool {
    let code = ErrorCode::of(response.headers().get(ErrorCode::HEADER), "");
    response.status().is_server_error() && code.another_server_may_help()
}

fn has_lost_its_response(error: &ClientError) -> bool {
    let cause = std::error::Error::source(error).and_then(|cause| cause.downcast_ref::<hyper::Error>());
    cause.is_some_and(hyper::Error::is_incomplete_message)
}

/// Headers and bodies hold tokens and secrets, so a request goes only to the server that the user has named. That server
/// may move it from the standard port of HTTP to that of HTTPS.
fn follows(attempt: &Attempt<'_>) -> Action {
    let [from, to] = [attempt.previous(), attempt.location()].map(|uri| Url::parse(&uri.to_string()).ok());
    let stays = from.zip(to).is_some_and(|(from, to)| {
        (from.host(), from.port()) == (to.host(), to.port())
            && [from.scheme(), "https"].contains(&to.scheme())
    });
    if stays { Action::Follow } else { Action::Stop }
}
