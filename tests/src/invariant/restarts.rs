//! `ServerRestart` and `DamageTolerance`: a killed server restarts unaided, and recovers from damage or names the file.

use std::process::ExitStatus;

use super::{Promise, Verdict};

/// The result of restarting a server on its existing data.
#[derive(Debug, Clone)]
pub enum Start {
    /// The server responds.
    Answers,
    /// The server exited. Includes the tail of its log.
    Ended(ExitStatus, String),
    /// The server runs but does not respond.
    Silent,
}

/// The damage done to a server's files while it was down.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Files {
    /// No damage.
    Intact,
    /// The end of the log is torn, as a power cut leaves it.
    Torn(String),
    /// A bit of the log was flipped.
    LogFlipped(String),
    /// A bit was flipped in data that can be rebuilt: tables or snapshots.
    CopyFlipped(String),
}

/// Checks a start. Returns whether the server runs; if not, it must be wiped.
pub fn judge(verdict: &Verdict, server: &str, files: &Files, start: &Start) -> bool {
    let runs = matches!(start, Start::Answers);
    let describe = || format!("{server} with {files:?}: {start:?}");
    match files {
        Files::Intact => verdict.expect(Promise::ServerRestart, runs, describe),
        Files::Torn(_) => verdict.expect(Promise::DamageTolerance, runs, describe),
        // The server either rebuilds the data or names the damaged file.
        Files::CopyFlipped(_) => {
            verdict.expect(Promise::DamageTolerance, runs || names_a_file(start), describe)
        }
        // A log entry cannot be rebuilt, so the server must refuse to start.
        Files::LogFlipped(_) => {
            verdict.expect(Promise::DamageTolerance, !runs && names_a_file(start), describe)
        }
    }
    runs
}

/// Whether the end of the log says which file is bad.
fn names_a_file(start: &Start) -> bool {
    matches!(start, Start::Ended(_, log) if log.contains("server/raft") && (log.contains("offset") || log.contains("data directory")))
}
