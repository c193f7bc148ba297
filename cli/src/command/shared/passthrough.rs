//! Requests for features that Drover lacks: Sentinel, recommendations. Their commands still send the
//! request, so the user sees the server's response.

use super::{Raw, print_raw, raw};
use crate::args::{Format, General};
use crate::console::{Console, Failure, client};
use crate::http::path_segment;
use serde_json::Value;

pub(crate) enum Method {
    Get,
    Put(Value),
    Delete,
}

/// Sends a request and prints the response as JSON or through a template. `error_prefix` is the error prefix.
pub(crate) async fn send(
    general: &General,
    format: &Format,
    method: Method,
    path: &str,
    error_prefix: &str,
) -> Result<u8, Failure> {
    let raw = raw(format)?;
    let client = client(general)?;
    let answer = match method {
        Method::Get => client.get::<Value>(path, &[]).await,
        Method::Put(body) => client.put::<_, Value>(path, &[], &body).await,
        Method::Delete => client.delete::<Value>(path, &[]).await,
    };
    let (answer, _) = answer.map_err(|e| Failure::because(error_prefix, &e))?;
    print_raw(Console::of(general), &raw.unwrap_or(Raw::Json), &answer)
}

/// Like `send`, for commands without format flags.
pub(crate) async fn send_plain(
    general: &General,
    how: Method,
    path: &str,
    error_prefix: &str,
) -> Result<u8, Failure> {
    send(general, &Format::default(), how, path, error_prefix).await
}

/// Appends an escaped name to a path.
pub(crate) fn path_to(base: &str, name: &str) -> String {
    format!("{base}/{}", path_segment(name))
}
