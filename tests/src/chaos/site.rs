//! The interface to a fault level: processes or containers.

use std::time::Duration;

use runtime::Mint;

use super::Step;
use super::timeline::Timeline;
use crate::invariant::settled::Copies;
use crate::invariant::{Promise, Verdict};
use crate::workload::http::Http;

/// The context for injecting a fault.
pub struct FaultContext {
    pub mint: Mint,
    pub verdict: Verdict,
    pub http: Http,
    pub timeline: Timeline,
}

impl FaultContext {
    /// A random duration in the range.
    pub fn between(&self, from: Duration, to: Duration) -> Duration {
        let span = u64::try_from(to.saturating_sub(from).as_millis()).unwrap_or(0);
        from + Duration::from_millis(self.mint.below(span))
    }

    /// A random index below `count`.
    pub fn choose(&self, count: usize) -> usize {
        usize::try_from(self.mint.below(count as u64)).unwrap_or(0)
    }
}

/// An environment in which servers run. Dropping it stops everything it started.
#[expect(async_fn_in_trait, reason = "only this package's own runner awaits them")]
pub trait Site {
    /// The promises that can be checked here.
    fn promises(&self) -> Vec<Promise>;
    /// HTTP addresses of the servers.
    fn addresses(&self) -> Vec<String>;
    /// Injects one fault and heals it. Afterwards all processes run and all links work.
    ///
    /// # Errors
    /// If the test environment fails. Server misbehaviour goes into the verdict.
    async fn inject(&mut self, context: &FaultContext, step: &Step) -> anyhow::Result<()>;
    /// Waits until all servers respond, agree on the members and have a leader. A timeout is a violation.
    ///
    /// # Errors
    /// As [`Site::inject`].
    async fn await_healthy(&mut self, context: &FaultContext) -> anyhow::Result<()>;
    /// The running allocations, according to the client agents.
    async fn copies(&self) -> Copies;
    /// Runs the final `TaskSurvival` checks.
    async fn check_tasks(&mut self, context: &FaultContext);
    /// Says where to find the logs of a failed run.
    fn traces(&self) -> String;
}
