//! Everything that makes a write fast. `docs/internals/write-path.md` follows one write through these files.

pub(crate) mod batch;
pub(crate) mod commit_notices;
mod lanes;
pub(crate) mod proposer;
pub(crate) mod quorum_progress;
pub(crate) mod speculative_apply;
pub(crate) mod thread;
pub(crate) mod unsynced;
pub(crate) mod waiters;
