//! Which answers a `consul_port` repeats, to whom, and for how long.

use std::time::Duration;

use app::requests::caller::{Caller, Identity};
use app::requests::error::ApiError;
use app::requests::message::{Body, Request, Response};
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

#[tokio::test(start_paused = true)]
async fn the_token_that_holds_the_most_loses_its_answers_first() {
    let mut known = LastKnown::default();
    known.note(&request("/a", "modest"), &mut answer_to_token(0));
    let greedy = |number| request(&format!("/a?unused={number}"), "greedy");
    for number in 0..40 {
        advance(Duration::from_secs(1)).await;
        let mut large = Response { body: Body::Full(vec![0; 1 << 20].into()), ..answer_to_token(0) };
        known.note(&greedy(number), &mut large);
    }
    let requests = [request("/a", "modest"), greedy(0), greedy(39)];
    assert_eq!(requests.map(|request| known.repeat(&request).is_some()), [true, false, true]);
}

#[tokio::test(start_paused = true)]
async fn a_valid_token_loses_only_the_answer_that_it_is_refused() {
    let of_catalog = Response::empty(StatusCode::FORBIDDEN).with_header("x-consul-index", 7);
    for mut refusal in [ApiError::Lacks("read-job".into()).into_response(), of_catalog] {
        let mut known = LastKnown::default();
        let requests = ["/a", "/b"].map(|target| request(target, "token"));
        requests.iter().for_each(|request| known.note(request, &mut answer_to_token(0)));
        known.note(&requests[1], &mut refusal);
        assert_eq!(requests.map(|request| known.repeat(&request).is_some()), [true, false]);
    }
}
