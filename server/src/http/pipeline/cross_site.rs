//! Protection against cross-site requests. Without access control, any page in an operator's browser could act as the
//! operator, so writes and exec streams from other sites are rejected. Clients other than browsers send none of the
//! headers that mark such a request.
//!
//! The check runs where a request enters the cluster, not after forwarding.

use http::header::{CONTENT_SECURITY_POLICY, HOST, ORIGIN, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderName, HeaderValue, Method};

use crate::http::routes::Route;
use app::requests::error::ApiError;

/// The header in which browsers state a request's origin. They send it only to trustworthy addresses, such as loopback.
const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
/// The path prefix for files written by tasks.
const FILES: &str = "/v1/client/fs/";

/// Rejects a cross-site request that may change state.
pub fn admit(method: &Method, path: &str, headers: &HeaderMap) -> Result<(), ApiError> {
    // Look up the route only for cross-site requests, which are rare.
    require_same_origin(headers).or_else(|refusal| if changes(method, path) { Err(refusal) } else { Ok(()) })
}

/// Rejects any cross-site request.
pub(crate) fn require_same_origin(headers: &HeaderMap) -> Result<(), ApiError> {
    let text = |name: &HeaderName| headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()));
    let (site, origin) = (text(&SEC_FETCH_SITE), text(&ORIGIN));
    let own = match (&site, &origin) {
        (Some(site), _) => matches!(site.as_ref(), "same-origin" | "none"),
        (None, Some(origin)) => text(&HOST).is_some_and(|host| is_at(origin, &host)),
        (None, None) => true,
    };
    if own {
        return Ok(());
    }
    let page = origin.map_or_else(|| "another site".to_owned(), |origin| format!("{origin:?}"));
    Err(ApiError::Forbidden(format!("Permission denied: this request comes from a web page of {page}")))
}

/// True if a request may change state, as some GET routes do.
fn changes(method: &Method, path: &str) -> bool {
    let reads = matches!(*method, Method::GET | Method::HEAD | Method::OPTIONS);
    !reads || Route::find(method, path).is_ok_and(|route| route.row.changes())
}

/// True when the origin `scheme://host[:port]` is the address of the header `Host`.
fn is_at(origin: &str, host: &str) -> bool {
    let Some((scheme, authority)) = origin.split_once("://") else { return false };
    let usual_port = if scheme.eq_ignore_ascii_case("https") { ":443" } else { ":80" };
    let bare = |text: &str| text.strip_suffix(usual_port).unwrap_or(text).to_ascii_lowercase();
    bare(authority) == bare(host)
}

/// True if the path returns content written by a task.
pub fn is_task_output(path: &str) -> bool {
    path.starts_with(FILES)
        || (path.contains('%') && api::query::percent_decode(path, false).starts_with(FILES))
}

/// Stops a browser from running task output as a page of this origin.
pub fn sandbox(headers: &mut HeaderMap) {
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // Append, so that a policy configured for all responses also applies.
    headers.append(CONTENT_SECURITY_POLICY, HeaderValue::from_static("default-src 'none'; sandbox"));
}
