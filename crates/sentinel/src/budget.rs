//! The steps that all evaluations for one request share, so that the number of policies does not multiply their limit.

use crate::limits::SHARED_STEPS;
use crate::policy::Policy;

/// What reading a policy from top to bottom may take, for each byte of its text.
const STEPS_PER_SOURCE_BYTE: usize = 2;
/// The price of a byte of a report. It keeps all reports of one request at a few MiB.
const STEPS_PER_REPORTED_BYTE: usize = 8;

/// What is left for one request. An evaluation that needs more fails.
#[derive(Debug)]
pub struct Budget {
    pub(crate) steps: usize,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget { steps: SHARED_STEPS }
    }
}

impl Budget {
    /// Adds the steps to read a policy once. No request has a say in the length of the policies, so none may fail by it.
    pub fn allow_for(&mut self, policy: &Policy) {
        self.steps += STEPS_PER_SOURCE_BYTE * policy.source_bytes();
    }

    /// Pays for a report that the request keeps.
    pub fn keep(&mut self, report: &str) {
        self.steps = self.steps.saturating_sub(STEPS_PER_REPORTED_BYTE * report.len());
    }

    /// True if an evaluation has failed for lack of steps, or the next one would.
    pub fn is_spent(&self) -> bool {
        self.steps == 0
    }
}
