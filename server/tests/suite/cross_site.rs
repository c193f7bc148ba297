//! Requests that a page of another site makes.

use http::header::{CONTENT_SECURITY_POLICY, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderName, HeaderValue};
use server::http::pipeline::cross_site::{admit, is_task_output, sandbox};

fn asked(method: &str, path: &str, headers: &[(&'static str, &'static str)]) -> bool {
    let headers = headers
        .iter()
        .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)))
        .collect();
    admit(&method.parse().unwrap(), path, &headers).is_ok()
}

#[test]
fn cross_site_writes_are_rejected() {
    let cross_site = [("sec-fetch-site", "cross-site"), ("origin", "http://evil.example")];
    for (method, path) in [
        ("POST", "/v1/jobs"),
        ("PUT", "/v1/search"),
        ("DELETE", "/v1/job/web"),
        ("PATCH", "/v1/anything"),
        ("GET", "/v1/client/gc"),
        ("GET", "/v1/client/allocation/8f2c/restart"),
        ("GET", "/v1/client/allocation/8f2c/gc"),
    ] {
        assert!(!asked(method, path, &cross_site), "{method} {path}");
        assert!(!asked(method, path, &cross_site[1..]), "{method} {path} without Sec-Fetch-Site");
        assert!(asked(method, path, &[]), "{method} {path} of a program");
    }
    assert!(asked("GET", "/v1/jobs", &cross_site));
}

#[test]
fn same_origin_is_decided_by_sec_fetch_site_then_by_host() {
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
fn task_files_are_sandboxed() {
    assert!(!is_task_output("/v1/jobs"));
    assert!(is_task_output("/v1/client/fs/cat/8f2c"));
    assert!(is_task_output("/v1/client/%66s/cat/8f2c"));
    let mut headers = HeaderMap::new();
    sandbox(&mut headers);
    assert_eq!(headers[X_CONTENT_TYPE_OPTIONS], "nosniff");
    assert!(headers[CONTENT_SECURITY_POLICY].to_str().unwrap().contains("sandbox"));
}
