//! Gzip compression of responses. A long list compresses its own pieces; the readers of other streams need each at once.

use std::io::Write;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_LENGTH, VARY};
use http::{HeaderMap, HeaderValue};

use app::requests::message::{Body, Response};

/// A body of more bytes takes so long that other requests must not wait for its thread.
const LONG: usize = 1 << 20;

/// True if the request accepts gzip.
pub fn wanted(headers: &HeaderMap) -> bool {
    let accepted = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    accepted.flat_map(|value| value.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let refused =
            weight.trim().strip_prefix("q=").and_then(|q| q.trim().parse::<f32>().ok()) == Some(0.0);
        (name.trim().eq_ignore_ascii_case("gzip") || name.trim() == "*") && !refused
    })
}

/// Compresses a response that has a body, if `gzip` is set.
pub fn compressed(mut answer: Response, gzip: bool) -> Response {
    answer.headers.append(VARY, HeaderValue::from_static("Accept-Encoding"));
    if !gzip || answer.headers.contains_key(CONTENT_ENCODING) {
        return answer;
    }
    let Body::Full(body) = &answer.body else { return answer };
    if body.is_empty() {
        return answer;
    }
    let compressed = || match &answer.shared_gzip {
        Some(shared) => shared.get_or_init(|| compress(body)).clone(),
        None => compress(body),
    };
    let bytes = if body.len() > LONG { runtime::blocking::in_place(compressed) } else { compressed() };
    let Some(bytes) = bytes else { return answer };
    answer.body = Body::Full(bytes);
    answer.headers.remove(CONTENT_LENGTH);
    answer.headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    answer
}

fn compress(body: &[u8]) -> Option<Bytes> {
    // Prefer speed to size: most clients are on the same network.
    let mut encoder = GzEncoder::new(Vec::with_capacity(body.len() / 4 + 64), Compression::fast());
    encoder.write_all(body).and_then(|()| encoder.finish()).ok().map(Bytes::from)
}
