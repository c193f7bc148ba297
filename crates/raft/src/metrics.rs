//! Raft's metrics, under Nomad's names. They are recorded per entry, never per command.

use runtime::metrics::{Events, Timer};

/// Commands that this server proposed.
pub(crate) static PROPOSED: Events = Events::new("nomad.raft.apply");
/// Elections that this server stood for.
pub(crate) static CANDIDATE: Events = Events::new("nomad.raft.state.candidate");
/// From proposing an entry to its outcome.
pub(crate) static COMMIT: Timer = Timer::new(&["nomad.raft.commitTime"]);
/// Applying a range of entries.
pub(crate) static APPLY: Timer = Timer::new(&["nomad.raft.fsm.apply"]);
/// How long ago a majority answered this leader.
pub(crate) static LAST_CONTACT: Timer = Timer::new(&["nomad.raft.leader.lastContact"]);
