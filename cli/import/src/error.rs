//! Why an import or a move fails.

use commands::http::HttpError;
use model::ErrorCode;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Error {
    /// A request to a cluster failed.
    #[error("{cluster}: {path}: {error}")]
    Request { cluster: &'static str, path: String, error: HttpError },
    /// A cluster did not answer in time.
    #[error("{cluster}: {path}: no answer within {seconds} s")]
    Silent { cluster: &'static str, path: String, seconds: u64 },
    /// The clusters, an object or a job is not in the state that the command needs.
    #[error("{0}")]
    Unfit(String),
    /// The user sent a signal.
    #[error("interrupted")]
    Interrupted,
}

impl Error {
    pub(super) fn has_code(&self, code: ErrorCode) -> bool {
        matches!(self, Error::Request { error, .. } if error.has_code(code))
    }

    pub(super) fn status(&self) -> Option<u16> {
        match self {
            Error::Request { error: HttpError::Status { code, .. }, .. } => Some(*code),
            _ => None,
        }
    }

    /// The reason, if the error is about one object and the next may well pass.
    pub(super) fn refusal(&self) -> Option<String> {
        match self {
            _ if self.has_code(ErrorCode::NoLeader) => None,
            Error::Request {
                error: HttpError::Status { code: 400 | 409 | 413 | 500 | 501, body, .. },
                ..
            } => Some(one_line(body)),
            Error::Unfit(why) => Some(why.clone()),
            _ => None,
        }
    }
}

/// Joins a server's list of errors or warnings.
pub(super) fn one_line(body: &str) -> String {
    let lines = body.lines().map(|line| line.trim().trim_start_matches("* "));
    let is_heading = |line: &str| {
        line.starts_with(|c: char| c.is_ascii_digit())
            && [" occurred:", " warning:", " warnings:"].iter().any(|end| line.ends_with(end))
    };
    lines
        .filter(|line| !line.is_empty() && !is_heading(line))
        .collect::<Vec<_>>()
        .join("; ")
        .replace(":; ", ": ")
}
