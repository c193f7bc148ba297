//! The compression of answers.

use app::requests::message::{Body, Response};
use http::header::ACCEPT_ENCODING;
use http::{HeaderMap, HeaderValue};
use server::http::pipeline::gzip::{compressed, wanted};

#[test]
fn accept_encoding_selects_compression() {
    let headers =
        |value: &'static str| HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static(value))]);
    assert!(wanted(&headers("gzip")) && wanted(&headers("deflate, GZIP;q=0.5")) && wanted(&headers("*")));
    assert!(!wanted(&headers("identity")) && !wanted(&headers("gzip;q=0")) && !wanted(&HeaderMap::new()));
}

#[test]
fn a_shared_body_is_compressed_once() {
    let shared = app::requests::message::SharedGzip::default();
    let sent = |gzip: bool| {
        let mut answer = Response::text(http::StatusCode::OK, "text");
        answer.shared_gzip = Some(shared.clone());
        let Body::Full(body) = compressed(answer, gzip).body else { panic!("the body is a stream") };
        body
    };
    let (first, second) = (sent(true), sent(true));
    assert_eq!(first.as_ptr(), second.as_ptr());
    assert_eq!(sent(false), "text");
}
