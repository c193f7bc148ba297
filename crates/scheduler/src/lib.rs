//! The scheduler: turns a snapshot and an evaluation into a decision.
//!
//! It knows nothing of raft, brokers or leadership. Time and randomness come from the [`Context`], so equal inputs give
//! equal decisions.

pub mod explain;
pub mod feasible;
pub mod kind;
pub mod places;
pub mod protected;
pub mod rank;
pub mod rebalance;
pub mod reconcile;
pub mod stack;
pub mod stops;

mod process;

use model::id::Seed;
use model::{Evaluation, Plan};

pub use process::process;

/// The non-deterministic inputs of a scheduler run.
#[derive(Debug, Clone, Copy)]
pub struct Context {
    /// Now, ns since 1970.
    pub now_ns: i64,
    /// The source of ids for allocations, deployments and evaluations.
    pub seed: Seed,
}

/// The result of processing an evaluation.
#[derive(Debug, Clone)]
pub struct Decision {
    pub plan: Plan,
    /// The evaluation as it will be once the plan is applied in full.
    pub eval: Evaluation,
    /// A blocked evaluation for the placements that failed, if any.
    pub blocked: Option<Evaluation>,
    /// Evaluations for delayed rescheduling, disconnected nodes and preempted jobs.
    pub follow_ups: Vec<Evaluation>,
    /// The updates that wait until other members of their groups serve.
    pub waits: Vec<stops::StopWait>,
}

impl Decision {
    /// The plan and all evaluations to write with it. The blocked evaluation gets the failure metrics.
    pub fn into_parts(self) -> (Plan, Vec<Evaluation>) {
        let mut evals: Vec<Evaluation> = self.blocked.into_iter().collect();
        for blocked in &mut evals {
            blocked.failed_tg_allocs.clone_from(&self.eval.failed_tg_allocs);
        }
        evals.extend(self.follow_ups);
        evals.push(self.eval);
        (self.plan, evals)
    }
}
