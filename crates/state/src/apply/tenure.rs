//! Begins a tenure: one run of a leader's controllers. Unlike a raft term, it also ends with a restore.

use super::Tx;
use crate::event::Event;
use crate::outcome::{Outcome, Refusal};

impl Tx<'_> {
    pub(super) fn begin_tenure(&mut self, tenure: u64) -> Outcome {
        if tenure <= self.state.tenure {
            return Outcome::Refused(Refusal::StaleTenure);
        }
        self.state.tenure = tenure;
        // A restore in progress belongs to the previous tenure.
        self.discard_restore();
        self.ensure_built_ins();
        self.events.push(Event::Tenure(tenure));
        Outcome::Done
    }
}
