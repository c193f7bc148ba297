//! What a worker does with one evaluation: it drafts a plan, checks that against the newest state, proposes it and
//! reads the outcome.

use std::iter::successors;
use std::panic::{AssertUnwindSafe, catch_unwind};

use model::id::EvalId;
use model::{EvalStatus, Evaluation, Plan};
use scheduler::{Context, Decision};
use state::{Outcome, State};

use crate::blocked_evals::has_missed_room;
use crate::eval_broker::Delivery;
use crate::evaluations;
use crate::plan_check::{self, Step};

/// One attempt at an evaluation.
#[derive(Debug)]
pub struct Assignment {
    pub(super) delivery: Delivery,
    pub(super) tenure: u64,
    pub(super) follow_up_ns: i64,
    /// How many attempts before this one have met a conflict.
    pub(super) conflicts: usize,
    /// Evaluations of a higher priority.
    pub(super) rivals: Vec<EvalId>,
}

/// How an attempt has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Done,
    /// The plan no longer fitted as a whole.
    Conflict,
    /// A waiting job of a higher priority can use the room.
    Yields,
    /// The command was refused, or its outcome is unknown.
    Lost,
}

impl Verdict {
    /// `trimmed` is that of the [`Step`] which had this outcome.
    pub fn of(outcome: Outcome, trimmed: usize) -> Verdict {
        match plan_check::done(outcome, trimmed) {
            Ok(true) => Verdict::Done,
            Ok(false) => Verdict::Conflict,
            Err(_) => Verdict::Lost,
        }
    }
}

/// A plan, which may be empty, and the evaluations to write with it.
#[derive(Debug)]
pub struct Draft {
    pub plan: Plan,
    pub evals: Vec<Evaluation>,
}

impl Assignment {
    pub fn eval(&self) -> &Evaluation {
        &self.delivery.eval
    }

    /// Decides on a state that is no older than the assignment. If the scheduler panics, the draft fails the evaluation.
    ///
    /// # Errors
    /// The verdict, if there is nothing to propose.
    pub fn draft(&self, state: &State, context: &Context) -> Result<Draft, Verdict> {
        let eval = state.eval(self.eval().id).filter(|eval| !eval.terminal()).ok_or(Verdict::Done)?;
        let evals = if self.delivery.exhausted {
            evaluations::undeliverable(
                eval,
                context.seed.eval_id(0),
                context.now_ns.saturating_add(self.follow_up_ns),
            )
        } else if self.conflicts >= evaluations::attempts(&eval.kind) {
            evaluations::given_up(eval, context.seed.eval_id(0), state.index())
        } else {
            match schedule(state, eval, context).map(Decision::into_parts) {
                Ok((plan, _)) if !plan.placements.is_empty() && self.has_rival(state, context) => {
                    return Err(Verdict::Yields);
                }
                Ok((plan, evals)) => return Ok(Draft { plan, evals }),
                Err(panic) => vec![evaluations::crashed(eval, &panic)],
            }
        };
        Ok(Draft { plan: Plan::default(), evals })
    }

    /// Drops what no longer fits the `newest` state.
    ///
    /// # Errors
    /// The verdict, if nothing is left.
    pub fn check(&self, draft: Draft, newest: &State) -> Result<Step, Verdict> {
        plan_check::step(newest, self.tenure, draft.plan, draft.evals).ok_or(Verdict::Conflict)
    }

    /// True if a job of a higher priority waits for room, and would get some in this state. The order of deliveries
    /// cannot decide that, because room may be freed while a worker is already under way.
    fn has_rival(&self, state: &State, context: &Context) -> bool {
        // A rival that has found no room since this assignment has left a blocked evaluation in its place.
        let with_successors = |id: &EvalId| successors(state.eval(*id), |eval| state.eval(eval.blocked_eval));
        self.rivals.iter().filter_map(|id| with_successors(id).find(|eval| !eval.terminal())).any(|rival| {
            let key = rival.job_key();
            let waits = state
                .job_summary(&key)
                .is_some_and(|summary| summary.groups.values().any(|counts| counts.queued > 0));
            let is_due = match rival.status {
                EvalStatus::Blocked => has_missed_room(state, rival),
                status => status == EvalStatus::Pending,
            };
            let places = |decision: Decision| !decision.plan.placements.is_empty();
            waits
                && is_due
                && priority(state, rival) > priority(state, self.eval())
                && key != self.eval().job_key()
                && schedule(state, rival, context).is_ok_and(places)
        })
    }
}

pub(super) fn priority(state: &State, eval: &Evaluation) -> i64 {
    eval.priority_in_force(state.job(&eval.job_key()).map(|job| &**job))
}

/// The error is the message of a panic. The scheduler only reads, so it leaves nothing half done.
fn schedule(state: &State, eval: &Evaluation, context: &Context) -> Result<Decision, String> {
    catch_unwind(AssertUnwindSafe(|| scheduler::process(state, eval, context))).map_err(|panic| {
        let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
        text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default()
    })
}
