//! Speculative apply: the leader applies its own entry before it commits.
//!
//! The leader is idle while its followers sync, so it computes the next state then, without publishing it. If the entry
//! never commits, the result is dropped.

use std::sync::Arc;

use parking_lot::Mutex;
use state::State;

use crate::apply::{Commands, Done, apply_commands};
use crate::log_types::LogId;

/// The result for the last proposed entry.
#[derive(Default)]
pub(crate) struct SpeculativeApply(Mutex<Option<Speculation>>);

struct Speculation {
    at: LogId,
    base: Arc<State>,
    done: Done,
}

impl SpeculativeApply {
    /// Applies entry `at` to `base`, the state after the previous entry. `commands` returns `None` if the normal apply
    /// has taken them.
    pub(crate) fn run(&self, at: LogId, base: Arc<State>, commands: impl FnOnce() -> Option<Commands>) {
        // Hold the lock, so that the normal apply waits for this result and does not start over.
        let mut speculation = self.0.lock();
        let done = commands().and_then(|entry| apply_commands(&base, vec![entry]).ok());
        *speculation = done.map(|done| Speculation { at, base, done });
    }

    /// Takes the result if it is for this entry and this state, and drops it otherwise.
    pub(crate) fn take(&self, at: LogId, base: &Arc<State>) -> Option<Done> {
        let speculation = self.0.lock().take()?;
        (speculation.at == at && Arc::ptr_eq(&speculation.base, base)).then_some(speculation.done)
    }
}

#[cfg(test)]
mod tests {
    use state::{Command, Envelope};
    use wal::Position;

    use super::*;
    use crate::log_types::log_id;
    use crate::write_path::batch::Batch;

    fn at(term: u64) -> LogId {
        log_id(Position { term, node: 1, index: 5 })
    }

    fn noop() -> Option<Commands> {
        let envelope = Envelope { trace: String::new(), now_ns: 1, command: Command::Noop };
        let batch = Batch::join([envelope.encode().as_slice()].into_iter());
        Some(Commands { at: at(1), batch, known: None })
    }

    #[test]
    fn a_result_is_used_only_for_the_same_entry_and_state() {
        let (speculative, base) = (SpeculativeApply::default(), Arc::new(State::new()));
        speculative.run(at(1), Arc::clone(&base), noop);
        assert!(speculative.take(at(2), &base).is_none(), "another leader's entry");
        assert!(speculative.take(at(1), &base).is_none(), "forgotten");
        speculative.run(at(1), Arc::clone(&base), noop);
        assert!(speculative.take(at(1), &Arc::new(State::new())).is_none(), "a snapshot came in between");
        speculative.run(at(1), Arc::clone(&base), noop);
        assert_eq!(speculative.take(at(1), &base).unwrap().state.unwrap().index(), 1);
        assert_eq!(base.index(), 0);
        speculative.run(at(1), Arc::clone(&base), || None);
        assert!(speculative.take(at(1), &base).is_none(), "it was applied already");
    }
}
