//! Why a request to a cloud has failed. No text quotes an answer, because that may hold or repeat a credential.

/// Why a request to a cloud has failed.
#[derive(Debug, thiserror::Error)]
pub enum CloudError {
    /// An HTTP status that is no success, with the service's name for the error if it has given one.
    #[error("the answer is {status}{}", .code.as_ref().map(|code| format!(" ({code})")).unwrap_or_default())]
    Status { status: u16, code: Option<String> },
    #[error("{0}")]
    Connection(String),
    #[error("cannot read the file: {0}")]
    File(std::io::Error),
    #[error("the answer is not {0}")]
    Unreadable(&'static str),
    #[error("the answer has more than {0} pages")]
    Endless(usize),
    /// Credentials or a setting are missing or wrong. The text says what to change.
    #[error("{0}")]
    Setting(String),
    #[error("cannot {attempt}: {cause}")]
    During { attempt: String, cause: Box<CloudError> },
}

impl CloudError {
    /// Puts what was attempted before the text.
    pub(crate) fn during(self, attempt: impl Into<String>) -> Self {
        CloudError::During { attempt: attempt.into(), cause: Box::new(self) }
    }

    /// True if a service has answered that it has no such thing for this caller.
    pub(crate) fn is_refusal(&self) -> bool {
        matches!(self, CloudError::Status { status: 400..=405, .. })
    }
}
