//! Reads and writes JSON as Nomad's clients expect.
//!
//! Keys are case-insensitive, unknown keys are ignored, `null` means "omitted", and only the first value of a body is
//! read. Errors use the wording of Go's decoder, because clients show them to users.

mod compiled;
mod encode;
mod indent;
mod lenient;
pub mod limits;
mod syntax;
mod tree;

use serde::de::DeserializeOwned;

use tree::Tree;

pub use compiled::DECODERS;
pub use encode::{Numbers, to_vec, to_writer};
pub use indent::{Indenter, indent};
pub use limits::check_answer;

/// Why a body could not be decoded. The message is sent to the client with status 400.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JsonError {
    #[error("Request body is empty")]
    Empty,
    /// The body is not valid JSON.
    #[error("{0}")]
    Syntax(String),
    /// The JSON does not match the expected type.
    #[error("{0}")]
    Shape(String),
    /// The body has too many objects, or too long a list.
    #[error("{0}")]
    Limit(String),
}

/// Decodes the first JSON value of a request's body or a user's file. It may begin with a byte order mark.
pub fn from_slice<T: DeserializeOwned>(body: &[u8]) -> Result<T, JsonError> {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    limits::check(body)?;
    from_tree(&parse(body)?, None)
}

fn parse(body: &[u8]) -> Result<Tree<'_>, JsonError> {
    if body.iter().all(u8::is_ascii_whitespace) {
        return Err(JsonError::Empty);
    }
    // Bytes would be checked for UTF-8 text by text, which costs more. What follows the first value may be anything.
    let text =
        str::from_utf8(body).unwrap_or_else(|_| body.utf8_chunks().next().map_or("", |chunk| chunk.valid()));
    let first = serde_json::Deserializer::from_str(text).into_iter().next();
    first.and_then(Result::ok).ok_or_else(|| JsonError::Syntax(syntax::explain(body)))
}

/// Reads a value that has been parsed already.
pub fn from_value<T: DeserializeOwned>(value: &serde_json::Value) -> Result<T, JsonError> {
    from_tree(&Tree::of(value), None)
}

/// The keys of a user's file that `T` has no field for, each with its path and its value. One that is null does not
/// count.
///
/// # Errors
/// The value is no `T`.
pub fn unknown_keys<T: DeserializeOwned>(
    value: &serde_json::Value,
) -> Result<Vec<(String, serde_json::Value)>, JsonError> {
    let unknown = lenient::Unknown::default();
    from_tree::<T>(&Tree::of(value), Some(&unknown))?;
    Ok(unknown.into_inner())
}

fn from_tree<T: DeserializeOwned>(
    tree: &Tree<'_>,
    unknown: Option<&lenient::Unknown>,
) -> Result<T, JsonError> {
    T::deserialize(lenient::Reader::root(tree, unknown)).map_err(|error| JsonError::Shape(error.to_string()))
}
