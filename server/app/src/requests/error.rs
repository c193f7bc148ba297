//! API errors, and their only mapping to an HTTP status and message.

use api::json::JsonError;
use api::query::{InvalidBool, InvalidQuery};
use http::StatusCode;
use model::ErrorCode;
use raft::ReadError;

use super::caller::Caller;
use super::message::{Body, Response};
use super::reader::Guarded;

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApiError {
    /// Another error with a code on which callers branch; see [`Self::with_code`].
    Coded(ErrorCode, Box<ApiError>),
    BadRequest(String),
    /// A login was refused.
    Unauthorized(String),
    Forbidden(String),
    /// The caller lacks a right. A header names it, because the body must stay as Nomad words it.
    Lacks(String),
    NotFound(String),
    /// Unknown path: 404 with an empty body.
    NoRoute,
    MethodNotAllowed,
    /// A documented feature that is not implemented yet. Holds its name.
    NotImplemented(String),
    /// A feature that does not apply to Drover. Holds the explanation.
    Unsupported(&'static str),
    /// The request is refused for what it asks. Nomad answers 500; see [`Self::into_mistake`].
    Refused(String),
    /// Like `Refused`, with a text that tells of stored objects. It stays brief unless [`ApiError::read_by`] opens it.
    Guarded(Box<Guarded>),
    /// Like [`Self::Refused`], for a request that names an unknown object.
    Unknown(String),
    /// The server, or something that it has asked, has failed. The request may well be right.
    Internal(String),
    /// No leader was elected while the request waited.
    NoLeader,
    /// This server is not the leader, or is far behind it, so the request must go to another.
    NotLeader,
    /// The write may or may not have happened.
    OutcomeUnknown(String),
    /// A queue is full.
    Busy,
    /// The body exceeds a size limit. Holds the description of the limit.
    TooLarge(String),
    /// The headers exceed this many bytes.
    HeadersTooLarge(usize),
    /// The caller asks more than a limit allows.
    Throttled {
        text: String,
        retry_after_seconds: u64,
    },
}

impl ApiError {
    /// Refuses a request for overload. The pause is random, so that the refused callers do not return together.
    pub fn try_later(text: String) -> Self {
        ApiError::Throttled { text, retry_after_seconds: 1 + runtime::Mint::random().below(5) }
    }

    /// Adds a code for the answer's header. The status and the text stay.
    pub fn with_code(self, code: ErrorCode) -> Self {
        ApiError::Coded(code, Box::new(self))
    }

    /// The refusal of a route that needs ACLs while they are off.
    pub fn acls_disabled() -> Self {
        ApiError::BadRequest("ACL support disabled".to_owned()).with_code(ErrorCode::AclsDisabled)
    }

    /// The error as this caller may see it.
    pub fn read_by(self, caller: &Caller) -> Self {
        match self {
            ApiError::Guarded(text) => ApiError::Refused(caller.read(*text)),
            ApiError::Coded(code, error) => error.read_by(caller).with_code(code),
            other => other,
        }
    }

    /// Gives a refusal the status 400 or 404, for a route on which no client of Nomad's expects the 500.
    pub fn into_mistake(self) -> Self {
        match self {
            ApiError::Refused(text) => ApiError::BadRequest(text),
            ApiError::Unknown(text) => ApiError::NotFound(text),
            ApiError::Coded(code, error) => error.into_mistake().with_code(code),
            other => other,
        }
    }

    /// The message that a client would get.
    pub fn text(&self) -> String {
        match self.clone().into_response().body {
            Body::Full(text) => String::from_utf8_lossy(&text).into_owned(),
            Body::Stream(_) => String::new(),
        }
    }

    /// For an answer without headers, such as the close frame of a WebSocket: the text names the missing right.
    pub fn without_headers(self) -> Self {
        match &self {
            ApiError::Lacks(right) => ApiError::Forbidden(format!("{}: this needs {right}", self.text())),
            _ => self,
        }
    }

    pub fn into_response(self) -> Response {
        let code = match self {
            ApiError::Coded(code, _) => code,
            ApiError::NoLeader | ApiError::NotLeader => ErrorCode::NoLeader,
            ApiError::OutcomeUnknown(_) => ErrorCode::OutcomeUnknown,
            ApiError::Forbidden(_) | ApiError::Lacks(_) => ErrorCode::PermissionDenied,
            _ => return self.response_without_code(),
        };
        self.response_without_code().with_header(ErrorCode::HEADER, code.as_str())
    }

    fn response_without_code(self) -> Response {
        let (status, text) = match self {
            ApiError::Coded(_, error) => return error.response_without_code(),
            ApiError::BadRequest(text) => (StatusCode::BAD_REQUEST, text),
            ApiError::Unauthorized(text) => (StatusCode::UNAUTHORIZED, text),
            ApiError::Forbidden(text) => (StatusCode::FORBIDDEN, text),
            ApiError::Lacks(right) => {
                return Response::text(StatusCode::FORBIDDEN, "Permission denied")
                    .with_header(api::acl::DETAIL_HEADER, format!("this needs {right}"));
            }
            ApiError::NotFound(text) => (StatusCode::NOT_FOUND, text),
            ApiError::Guarded(_) => return self.read_by(&Caller::default()).into_response(),
            ApiError::NoRoute => return Response::empty(StatusCode::NOT_FOUND),
            ApiError::MethodNotAllowed => (StatusCode::METHOD_NOT_ALLOWED, "Invalid method".to_owned()),
            ApiError::NotImplemented(what) => {
                (StatusCode::NOT_IMPLEMENTED, format!("{what} is not supported"))
            }
            ApiError::Unsupported(why) => (StatusCode::NOT_IMPLEMENTED, why.to_owned()),
            ApiError::Refused(text) | ApiError::Unknown(text) | ApiError::Internal(text) => {
                (StatusCode::INTERNAL_SERVER_ERROR, text)
            }
            ApiError::NoLeader | ApiError::NotLeader => {
                (StatusCode::INTERNAL_SERVER_ERROR, "No cluster leader".to_owned())
            }
            ApiError::OutcomeUnknown(why) => {
                (StatusCode::INTERNAL_SERVER_ERROR, format!("outcome unknown: {why}"))
            }
            ApiError::Busy => {
                let text = "too many requests are waiting to be committed".to_owned();
                return ApiError::try_later(text).into_response();
            }
            ApiError::TooLarge(limit) => {
                (StatusCode::PAYLOAD_TOO_LARGE, format!("http: request body too large: {limit}"))
            }
            ApiError::HeadersTooLarge(limit) => (
                StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
                format!(
                    "more than {limit} bytes of headers; raise limits.http_max_header_bytes to allow more"
                ),
            ),
            ApiError::Throttled { text, retry_after_seconds } => {
                return Response::text(StatusCode::TOO_MANY_REQUESTS, text)
                    .with_header("retry-after", retry_after_seconds);
            }
        };
        Response::text(status, text)
    }
}

impl From<Guarded> for ApiError {
    fn from(text: Guarded) -> Self {
        ApiError::Guarded(Box::new(text))
    }
}

impl From<raft::MemberError> for ApiError {
    fn from(error: raft::MemberError) -> Self {
        match error {
            raft::MemberError::NotLeader => ApiError::NotLeader,
            raft::MemberError::Unfinished(why) => ApiError::OutcomeUnknown(why),
            refused => ApiError::Internal(refused.to_string()),
        }
    }
}

impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NoLeader | ReadError::NoQuorum | ReadError::Timeout | ReadError::Stopped => {
                ApiError::NoLeader
            }
            ReadError::Behind => ApiError::NotLeader,
            ReadError::Full => ApiError::Busy,
        }
    }
}

impl From<JsonError> for ApiError {
    fn from(error: JsonError) -> Self {
        ApiError::BadRequest(error.to_string())
    }
}

impl From<InvalidQuery> for ApiError {
    fn from(error: InvalidQuery) -> Self {
        ApiError::BadRequest(error.to_string())
    }
}

impl From<InvalidBool> for ApiError {
    fn from(error: InvalidBool) -> Self {
        ApiError::Refused(error.to_string())
    }
}
