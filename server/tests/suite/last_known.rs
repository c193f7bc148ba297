//! Which answers a `consul_port` repeats, to whom, and for how long.

use std::time::Duration;

use app::access::{Caller, Identity};
use app::message::{Request, Response};
use http::{HeaderMap, Method, StatusCode};
use model::acl::Token;
use server::http::handlers::consul::last_known::{LastKnown, allow};
use tokio::time::advance;

fn request(target: &str, token: &str) -> Request {
    let mut headers = HeaderMap::new();
    headers.insert("x-nomad-token", token.parse().unwrap());
    Request::new(Method::GET, target, headers, Default::default(), 0)
}

fn answer_to_token(expires_ns: i64) -> Response {
    let mut caller = Caller::default();
    caller.identity = Identity::Token(Token { expires_ns, ..Token::default() }.into());
    allow(Response::empty(StatusCode::OK), &caller, 0)
}

#[tokio::test(start_paused = true)]
async fn a_token_gets_its_own_answers_for_an_hour_unless_it_expires_or_is_refused() {
    let mut known = LastKnown::default();
    for (token, expires_ns) in [("lasting", 0), ("brief", 60_000_000_000), ("revoked", 0)] {
        known.note(&request("/a?tag=x&index=7&wait=1s", token), &mut answer_to_token(expires_ns));
    }
    known.note(&request("/b", "revoked"), &mut Response::empty(StatusCode::FORBIDDEN));
    let served = |target| {
        ["lasting", "brief", "revoked", ""].map(|token| known.repeat(&request(target, token)).is_some())
    };
    assert_eq!(served("/a?tag=x"), [true, true, false, false]);
    assert_eq!(served("/a?tag=y"), [false; 4]);
    advance(Duration::from_secs(60)).await;
    assert_eq!(served("/a?tag=x"), [true, false, false, false]);
    advance(Duration::from_secs(3_540)).await;
    assert_eq!(served("/a?tag=x"), [false; 4]);
}

#[tokio::test(start_paused = true)]
async fn without_acls_an_answer_stays_until_memory_is_short_or_acls_begin() {
    let mut known = LastKnown::default();
    let requests = ["/a", "/b"].map(|target| request(target, ""));
    for request in &requests {
        let large = Response::text(StatusCode::OK, "x".repeat(20 << 20));
        known.note(request, &mut allow(large, &Caller::UNCHECKED, 0));
        advance(Duration::from_secs(86_400)).await;
    }
    assert_eq!(requests.each_ref().map(|request| known.repeat(request).is_some()), [false, true]);
    known.note(&request("/c", "token"), &mut answer_to_token(0));
    assert!(known.repeat(&requests[1]).is_none());
}
