//! Requests for features that Drover lacks, such as recommendations. Their commands still send the
//! request, so the user sees the server's response.

use super::{Raw, print_raw, raw};
use crate::args::{Format, General};
use crate::console::{Console, Failure, client};
use crate::http::path_segment;
use serde_json::Value;

/// Reads a path and prints the response as JSON or through a template.
pub(crate) async fn print_answer(
    general: &General,
    format: &Format,
    path: &str,
    error_prefix: &str,
) -> Result<u8, Failure> {
    let raw = raw(format)?;
    let answer = client(general)?.get::<Value>(path, &[]).await;
    let (answer, _) = answer.map_err(|e| Failure::because(error_prefix, &e))?;
    print_raw(Console::of(general), &raw.unwrap_or(Raw::Json), &answer)
}

/// Appends an escaped name to a path.
pub(crate) fn path_to(base: &str, name: &str) -> String {
    format!("{base}/{}", path_segment(name))
}
