//! CORS. Pages of other origins may read client agents' statistics, because a web UI on another address fetches them
//! directly. Variables, logs and files stay closed while there is no access control.

use http::header::{ORIGIN, VARY};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};

use app::requests::message::Response;

/// Paths that pages of any origin may ask for.
const OPEN: [&str; 4] =
    ["/v1/client/stats", "/v1/client/allocation/", "/v1/client/metadata", "/v1/client/identity"];

/// How CORS applies to a request.
pub enum Cors {
    /// The request gets no CORS headers.
    None,
    /// An allowed cross-origin request.
    Open,
    /// A preflight request, with its response.
    Preflight(Response),
}

impl Cors {
    pub fn of(method: &Method, path: &str, headers: &HeaderMap) -> Cors {
        if !OPEN.iter().any(|open| path.starts_with(open)) || !headers.contains_key(ORIGIN) {
            return Cors::None;
        }
        let Some(asked) = headers.get("access-control-request-method").filter(|_| method == Method::OPTIONS)
        else {
            return Cors::Open;
        };
        let mut answer = Response::empty(StatusCode::NO_CONTENT);
        answer.headers.append(VARY, HeaderValue::from_static("Origin"));
        // Cross-origin writes are rejected: see `cross_site.rs`.
        let allowed = [Method::HEAD, Method::GET];
        if allowed.iter().any(|method| method.as_str().as_bytes() == asked.as_bytes()) {
            set(&mut answer.headers, "access-control-allow-origin", HeaderValue::from_static("*"));
            set(&mut answer.headers, "access-control-allow-methods", asked.clone());
            if let Some(names) = headers.get("access-control-request-headers") {
                set(&mut answer.headers, "access-control-allow-headers", names.clone());
            }
        }
        Cors::Preflight(answer)
    }

    /// Tells the browser that its page may read the answer.
    pub(crate) fn mark(&self, headers: &mut HeaderMap) {
        if matches!(self, Cors::Open) {
            headers.append(VARY, HeaderValue::from_static("Origin"));
            set(headers, "access-control-allow-origin", HeaderValue::from_static("*"));
        }
    }
}

fn set(headers: &mut HeaderMap, name: &'static str, value: HeaderValue) {
    headers.insert(HeaderName::from_static(name), value);
}
