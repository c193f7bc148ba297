//! Gzip compression of responses. Streams are not compressed, because their readers need each part at once.

use std::io::Write;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, VARY};
use http::{HeaderMap, HeaderValue};

use app::message::{Body, Response};

/// True if the request accepts gzip.
pub(crate) fn wanted(headers: &HeaderMap) -> bool {
    let accepted = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    accepted.flat_map(|value| value.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let refused =
            weight.trim().strip_prefix("q=").and_then(|q| q.trim().parse::<f32>().ok()) == Some(0.0);
        (name.trim().eq_ignore_ascii_case("gzip") || name.trim() == "*") && !refused
    })
}

/// Compresses a response that has a body, if `gzip` is set.
pub(crate) fn compressed(mut answer: Response, gzip: bool) -> Response {
    answer.headers.append(VARY, HeaderValue::from_static("Accept-Encoding"));
    if !gzip || answer.headers.contains_key(CONTENT_ENCODING) {
        return answer;
    }
    let Body::Full(body) = &answer.body else { return answer };
    if body.is_empty() {
        return answer;
    }
    let bytes = match &answer.shared_gzip {
        Some(shared) => shared.get_or_init(|| compress(body)).clone(),
        None => compress(body),
    };
    let Some(bytes) = bytes else { return answer };
    answer.body = Body::Full(bytes);
    answer.headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    answer
}

fn compress(body: &[u8]) -> Option<Bytes> {
    // Prefer speed to size: most clients are on the same network.
    let mut encoder = GzEncoder::new(Vec::with_capacity(body.len() / 4 + 64), Compression::fast());
    encoder.write_all(body).and_then(|()| encoder.finish()).ok().map(Bytes::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_encoding_selects_compression() {
        let headers =
            |value: &'static str| HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static(value))]);
        assert!(wanted(&headers("gzip")) && wanted(&headers("deflate, GZIP;q=0.5")) && wanted(&headers("*")));
        assert!(!wanted(&headers("identity")) && !wanted(&headers("gzip;q=0")) && !wanted(&HeaderMap::new()));
    }

    #[test]
    fn a_shared_body_is_compressed_once() {
        let shared = app::message::SharedGzip::default();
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
}
