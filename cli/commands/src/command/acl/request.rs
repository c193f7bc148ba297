//! Requests, checks and output that the commands of access control share.

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub(crate) async fn get<T: DeserializeOwned>(
    general: &General,
    path: &str,
    error_prefix: &str,
) -> Result<T, Failure> {
    Ok(client(general)?.get_typed(path, &[]).await.map_err(|e| Failure::because(error_prefix, &e))?.0)
}

pub(crate) async fn put<T: DeserializeOwned>(
    general: &General,
    path: &str,
    body: &impl Serialize,
    error_prefix: &str,
) -> Result<T, Failure> {
    let mut body = serde_json::json!(body);
    // Nomad's servers refuse the empty text as a time.
    if let Some(fields) = body.as_object_mut() {
        fields.retain(|_, value| value != "");
    }
    Ok(client(general)?.put(path, &[], &body).await.map_err(|e| Failure::because(error_prefix, &e))?.0)
}

pub(super) async fn delete(general: &General, path: &str, error_prefix: &str) -> Result<(), Failure> {
    client(general)?.delete::<()>(path, &[]).await.map(drop).map_err(|e| Failure::because(error_prefix, &e))
}

/// Prints the value as `-json` or `-t` ask, and otherwise the text.
pub(crate) fn show(
    console: Console,
    format: &Format,
    value: &impl Serialize,
    text: String,
) -> Result<u8, Failure> {
    if let Some(raw) = raw(format)? {
        return print_raw(console, &raw, value);
    }
    console.line(text);
    Ok(0)
}

pub(super) fn required(holds: bool, message: &str) -> Result<(), Failure> {
    if holds { Ok(()) } else { Err(Failure::new(message)) }
}

pub(super) fn required_flag(given: bool, what: &str, flag: &str) -> Result<(), Failure> {
    required(given, &format!("{what} must be specified using the -{flag} flag"))
}
