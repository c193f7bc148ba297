//! Maps RPC errors to gRPC status codes.

use tonic::Status;

/// Why a peer or agent is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// The message is invalid.
    #[error("malformed {what}: {why}")]
    Malformed {
        /// The invalid part of the message.
        what: &'static str,
        why: String,
    },
    /// Authentication failed.
    #[error("{0}")]
    Denied(String),
    /// A temporary failure; a retry may succeed.
    #[error("{0}")]
    Unavailable(String),
    #[error("{0}")]
    Internal(String),
}

impl From<RpcError> for Status {
    fn from(error: RpcError) -> Self {
        let text = error.to_string();
        match error {
            RpcError::Malformed { .. } => Status::invalid_argument(text),
            RpcError::Denied(_) => Status::permission_denied(text),
            RpcError::Unavailable(_) => Status::unavailable(text),
            RpcError::Internal(_) => Status::internal(text),
        }
    }
}
