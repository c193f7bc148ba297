//! How the result of a write travels from the leader to the server that has forwarded it.

use model::ErrorCode;
use proto::v1::WriteReply;

use crate::CommandError;

/// Reads what [`reply`] wrote on the leader.
pub fn from_reply(reply: WriteReply) -> Result<u64, CommandError> {
    match reply.failure() {
        _ if reply.not_leader => Err(CommandError::NotLeader),
        None => Ok(reply.index),
        Some(ErrorCode::WrongNodeSecret) => Err(CommandError::WrongNodeSecret),
        Some(ErrorCode::OutcomeUnknown) => Err(CommandError::Unknown(reply.error)),
        Some(_) => Err(CommandError::Refused(reply.error)),
    }
}

/// Converts the result of a forwarded write to a reply.
pub fn reply(result: Result<u64, CommandError>) -> WriteReply {
    match result {
        Ok(index) => WriteReply { index, ..WriteReply::default() },
        Err(CommandError::NotLeader) => WriteReply { not_leader: true, ..WriteReply::default() },
        Err(CommandError::Unknown(why)) => WriteReply::failed(ErrorCode::OutcomeUnknown, why),
        Err(error @ CommandError::WrongNodeSecret) => {
            WriteReply::failed(ErrorCode::WrongNodeSecret, error.to_string())
        }
        Err(error) => WriteReply::failed(ErrorCode::Other, error.to_string()),
    }
}
