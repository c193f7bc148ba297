//! Which paths other origins may read.

use http::header::ORIGIN;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use server::http::pipeline::cors::Cors;

#[test]
fn only_listed_paths_allow_other_origins() {
    let headers = HeaderMap::from_iter([
        (ORIGIN, HeaderValue::from_static("http://ui")),
        (HeaderName::from_static("access-control-request-method"), HeaderValue::from_static("GET")),
    ]);
    for path in ["/v1/jobs", "/v1/vars", "/v1/var/a", "/v1/client/fs/cat/a", "/v1/client/fs/logs/a"] {
        assert!(matches!(Cors::of(&Method::GET, path, &headers), Cors::None), "{path}");
    }
    assert!(matches!(Cors::of(&Method::GET, "/v1/client/stats", &headers), Cors::Open));
    let Cors::Preflight(answer) = Cors::of(&Method::OPTIONS, "/v1/client/stats", &headers) else {
        panic!("expected a preflight response");
    };
    assert_eq!(answer.headers["access-control-allow-methods"], "GET");
}
