//! The parameters, body and responses of a route, as written in the server's route table.

use model::openapi_schema::SchemaRegistry;
use serde_json::Value;

/// A type's `Described::schema` function.
pub type Schema = fn(&mut SchemaRegistry) -> Value;

/// The format of a body.
#[derive(Clone, Copy)]
pub enum Content {
    /// One JSON value.
    Json(Schema),
    /// A stream of JSON values.
    Lines(Schema),
    /// One JSON value with a text content type, as Nomad sends it.
    JsonAsText(Schema),
    Text,
    Html,
    /// Raw bytes. The answer may name a more exact content type than the document does.
    Bytes,
}

/// The formats of one route. Start with [`query`] or [`no_query`].
pub struct Operation {
    /// Query parameters from `parameters.rs`, separated by spaces. `@name` stands for a set of them.
    pub(super) query: &'static str,
    /// The request body, and whether it is required.
    pub(super) body: Option<(Content, bool)>,
    /// The success status; `None` if the route always fails.
    pub(super) status: Option<u16>,
    pub(super) answer: &'static [Content],
    /// Error statuses with another kind of body.
    pub(super) other: &'static [(u16, Content)],
}

/// An operation with the given query parameters, no request body and an empty 200 response.
pub const fn query(query: &'static str) -> Operation {
    Operation { query, body: None, status: Some(200), answer: &[], other: &[] }
}

/// Like [`query`], with only the parameters that every request accepts.
pub const fn no_query() -> Operation {
    query("")
}

impl Operation {
    /// Sets a required JSON request body.
    pub const fn takes(self, body: Schema) -> Self {
        Operation { body: Some((Content::Json(body), true)), ..self }
    }

    /// Sets an optional JSON request body.
    pub const fn may_take(self, body: Schema) -> Self {
        Operation { body: Some((Content::Json(body), false)), ..self }
    }

    pub const fn takes_bytes(self) -> Self {
        Operation { body: Some((Content::Bytes, false)), ..self }
    }

    /// Sets the possible formats of a successful response.
    pub const fn answers(self, answer: &'static [Content]) -> Self {
        Operation { answer, ..self }
    }

    pub const fn with_status(self, status: u16) -> Self {
        Operation { status: Some(status), ..self }
    }

    /// Marks a route that always fails.
    pub const fn always_fails(self) -> Self {
        Operation { status: None, ..self }
    }

    pub const fn other_responses(self, other: &'static [(u16, Content)]) -> Self {
        Operation { other, ..self }
    }
}
