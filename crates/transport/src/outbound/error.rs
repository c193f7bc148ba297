//! Why a call has no response. No text quotes a URL, because a URL may hold a password or be a secret itself.

use super::REDIRECTS_MAX;

/// Why a call has no response, or its body cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum OutboundError {
    #[error("the proxy in the agent's environment is not a URL")]
    InvalidProxy,
    /// The connection has failed, or a limit is reached.
    #[error(transparent)]
    Network(ureq::Error),
    #[error("the request or its response is not valid HTTP: {0}")]
    Malformed(ureq::Error),
    /// Stands for each error of the library that may quote the URL.
    #[error("the request or its response is not valid HTTP")]
    Invalid,
    #[error("a redirect cannot be read: {0}")]
    InvalidRedirect(url::ParseError),
    #[error("there are more than {REDIRECTS_MAX} redirects")]
    TooManyRedirects,
}

impl From<ureq::Error> for OutboundError {
    fn from(error: ureq::Error) -> Self {
        use ureq::Error;
        match error {
            Error::BodyExceedsLimit(_)
            | Error::BodyStalled
            | Error::ConnectProxyFailed(_)
            | Error::ConnectionFailed
            | Error::HostNotFound
            | Error::Io(_)
            | Error::LargeResponseHeader(..)
            | Error::Rustls(_)
            | Error::Timeout(_)
            | Error::Tls(_) => OutboundError::Network(error),
            Error::Http(_) | Error::Protocol(_) => OutboundError::Malformed(error),
            _ => OutboundError::Invalid,
        }
    }
}
