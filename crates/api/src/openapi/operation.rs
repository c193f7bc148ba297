//! One row of the document, as the tables in `rows` write it.

use model::openapi_schema::Book;
use serde_json::Value;

/// Makes a schema.
pub type Schema = fn(&mut Book) -> Value;

/// What a body is.
#[derive(Clone, Copy)]
pub enum Content {
    /// One JSON value.
    Json(Schema),
    /// JSON values one after the other, for as long as somebody reads.
    Lines(Schema),
    /// One JSON value that calls itself text, as the original sends it.
    JsonAsText(Schema),
    Text,
    Html,
    /// A file as it is, under whatever type it has.
    Bytes,
}

/// What a method and path take and answer.
pub struct Operation {
    /// Parameters of the query, separated by blanks; `@name` is a set of them.
    pub(super) query: &'static str,
    /// The body, and whether it has to be there.
    pub(super) body: Option<(Content, bool)>,
    /// The status of success; `None` where there is none.
    pub(super) status: Option<u16>,
    pub(super) answer: &'static [Content],
    /// Statuses with a text, beyond those of every request.
    pub(super) also: &'static [u16],
    /// Statuses with another body.
    pub(super) other: &'static [(u16, Content)],
}

/// An operation with the given query parameters, no request body and an empty 200 response.
pub const fn query(query: &'static str) -> Operation {
    Operation { query, body: None, status: Some(200), answer: &[], also: &[], other: &[] }
}

/// Like [`query`], with only the parameters that every request accepts.
pub const fn no_query() -> Operation {
    query("")
}

impl Operation {
    pub const fn takes(self, body: Schema) -> Self {
        Operation { body: Some((Content::Json(body), true)), ..self }
    }

    pub const fn may_take(self, body: Schema) -> Self {
        Operation { body: Some((Content::Json(body), false)), ..self }
    }

    pub const fn takes_bytes(self) -> Self {
        Operation { body: Some((Content::Bytes, false)), ..self }
    }

    pub const fn answers(self, answer: &'static [Content]) -> Self {
        Operation { answer, ..self }
    }

    pub const fn with_status(self, status: u16) -> Self {
        Operation { status: Some(status), ..self }
    }

    /// Never succeeds.
    pub const fn refused(self) -> Self {
        Operation { status: None, ..self }
    }

    pub const fn also(self, also: &'static [u16]) -> Self {
        Operation { also, ..self }
    }

    pub const fn or_else(self, other: &'static [(u16, Content)]) -> Self {
        Operation { other, ..self }
    }
}
