//! Web pages of other sites. An operator's browser sends their requests too, and without access control those could do
//! whatever the operator can. So a request that changes something, and a conversation, is refused when it comes from a
//! page of another site. Programs send none of the headers that are looked at here.
//!
//! Requests are looked at where they enter the cluster, not where one server passes them on to another.

use http::header::{CONTENT_SECURITY_POLICY, HOST, ORIGIN, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderName, HeaderValue, Method};

use super::routes::Route;
use crate::error::ApiError;

/// How browsers say where a request comes from. Only trustworthy addresses, loopback among them, are told.
const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
/// Paths of what tasks have written.
const FILES: &str = "/v1/client/fs/";

/// Refuses a request that changes something and comes from a page of another site.
pub(super) fn admit(method: &Method, path: &str, headers: &HeaderMap) -> Result<(), ApiError> {
    // Only the few requests of foreign pages need a look at their route.
    admit_page(headers).or_else(|refusal| if changes(method, path) { Err(refusal) } else { Ok(()) })
}

/// Refuses whatever comes from a page of another site.
pub(super) fn admit_page(headers: &HeaderMap) -> Result<(), ApiError> {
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

/// True when a request may change something. Some do that with GET.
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

/// True for a path whose answer is what a task has written.
pub(super) fn is_tasks_file(path: &str) -> bool {
    path.starts_with(FILES)
        || (path.contains('%') && api::query::percent_decode(path, false).starts_with(FILES))
}

/// Keeps a browser from running what a task has written as if it were a page of ours.
pub(super) fn confine(headers: &mut HeaderMap) {
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // Beside a policy that is configured for all answers: both hold.
    headers.append(CONTENT_SECURITY_POLICY, HeaderValue::from_static("default-src 'none'; sandbox"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(method: &str, path: &str, headers: &[(&'static str, &'static str)]) -> bool {
        let headers = headers
            .iter()
            .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)))
            .collect();
        admit(&method.parse().unwrap(), path, &headers).is_ok()
    }

    #[test]
    fn changes_of_foreign_pages_are_refused() {
        let foreign = [("sec-fetch-site", "cross-site"), ("origin", "http://evil.example")];
        for (method, path) in [
            ("POST", "/v1/jobs"),
            ("PUT", "/v1/search"),
            ("DELETE", "/v1/job/web"),
            ("PATCH", "/v1/anything"),
            ("GET", "/v1/client/gc"),
            ("GET", "/v1/client/allocation/8f2c/restart"),
            ("GET", "/v1/client/allocation/8f2c/gc"),
        ] {
            assert!(!asked(method, path, &foreign), "{method} {path}");
            assert!(!asked(method, path, &foreign[1..]), "{method} {path} without Sec-Fetch-Site");
            assert!(asked(method, path, &[]), "{method} {path} of a program");
        }
        assert!(asked("GET", "/v1/jobs", &foreign));
    }

    #[test]
    fn own_pages_are_known_by_site_or_else_by_host() {
        let cases: [(&[(&str, &str)], bool); 10] = [
            (&[("sec-fetch-site", "same-origin"), ("origin", "http://a"), ("host", "b")], true),
            (&[("sec-fetch-site", "none")], true),
            (&[("sec-fetch-site", "same-site"), ("origin", "http://a"), ("host", "a")], false),
            (&[("origin", "http://a:4646"), ("host", "A:4646")], true),
            (&[("origin", "http://a"), ("host", "a:80")], true),
            (&[("origin", "https://a:443"), ("host", "a")], true),
            (&[("origin", "http://a:4646"), ("host", "a:4647")], false),
            (&[("origin", "http://a")], false),
            (&[("origin", "null"), ("host", "null")], false),
            (&[("host", "a")], true),
        ];
        for (headers, own) in cases {
            assert_eq!(asked("POST", "/v1/jobs", headers), own, "{headers:?}");
        }
    }

    #[test]
    fn what_tasks_wrote_is_confined() {
        assert!(!is_tasks_file("/v1/jobs"));
        assert!(is_tasks_file("/v1/client/fs/cat/8f2c"));
        assert!(is_tasks_file("/v1/client/%66s/cat/8f2c"));
        let mut headers = HeaderMap::new();
        confine(&mut headers);
        assert_eq!(headers[X_CONTENT_TYPE_OPTIONS], "nosniff");
        assert!(headers[CONTENT_SECURITY_POLICY].to_str().unwrap().contains("sandbox"));
    }
}
