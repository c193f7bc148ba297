//! Records the commands of stories with digests of the rows that they give, so that a later release can replay them.
//!
//! Stories run only at the levels that servers still schedule at. A stored log may have any level, and these recordings
//! hold the state to the rules of those.

use model::codec::{self, CodecError};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use state::command::restore::chain;
use state::{Envelope, RestoredRow, State};

/// Garbage collection removes rows, so the last digest alone would hide some differences.
const COMMANDS_PER_DIGEST: usize = 25;

/// The encoded commands that one set of servers has applied, beginning with an empty state.
pub(crate) type Log = Vec<ByteBuf>;

/// A log, and what the release that recorded it made of it.
#[derive(Serialize, Deserialize)]
pub struct Recording {
    /// The story in which the log arose.
    pub story: String,
    commands: Log,
    digests: Vec<ByteBuf>,
}

/// Why a recording does not replay.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    #[error("a command cannot be read: {0}")]
    Unreadable(#[from] CodecError),
    #[error("the rows differ within the first {commands} commands")]
    OtherRows { commands: usize },
}

impl Recording {
    /// Plays a story. A restore to new servers begins a further recording, and a story of several regions gives none.
    ///
    /// # Errors
    /// A command cannot be read back.
    pub fn of(story: &str) -> Result<Vec<Recording>, CodecError> {
        let record = |commands: Log| {
            Ok(Recording { story: story.to_owned(), digests: replay(&commands)?.1, commands })
        };
        crate::logs_of(story).into_iter().map(record).collect()
    }

    /// The content of a file of recordings.
    pub fn encode_all(recordings: &[Recording]) -> Vec<u8> {
        codec::encode(&recordings)
    }

    /// # Errors
    /// The bytes are not from [`Recording::encode_all`].
    pub fn decode_all(bytes: &[u8]) -> Result<Vec<Recording>, CodecError> {
        codec::decode(bytes)
    }

    /// Applies the commands again, and returns the state that they give.
    ///
    /// # Errors
    /// A command cannot be read, or the rows are not the recorded ones.
    pub fn replay(&self) -> Result<State, ReplayError> {
        let (state, digests) = replay(&self.commands)?;
        match digests.iter().zip(&self.digests).position(|(found, recorded)| found != recorded) {
            Some(at) => Err(ReplayError::OtherRows { commands: (at + 1) * COMMANDS_PER_DIGEST }),
            None => Ok(state),
        }
    }
}

fn replay(commands: &Log) -> Result<(State, Vec<ByteBuf>), CodecError> {
    let (mut state, mut digests) = (State::new(), Vec::new());
    for part in commands.chunks(COMMANDS_PER_DIGEST) {
        for command in part {
            state.apply(Envelope::decode(command)?);
        }
        let rows: Vec<_> = state.rows().map(|(key, value)| RestoredRow::new(&key, value)).collect();
        digests.push(chain(&[], &rows).into());
    }
    Ok((state, digests))
}
