//! How many allocations a simulation may place, and the memory that it reserves for them.

use api::whatif::WhatIfRequest;
use model::{EvalStatus, Job};

use super::Simulation;
use crate::requests::answer_memory::{Account, Held, Purpose};
use crate::requests::error::ApiError;
use crate::requests::team::Team;

/// The most allocations on a server with enough memory.
const ALLOCS_MAX: usize = 200_000;
/// The bytes for one of them, in the copy of the state and in the answer.
const ALLOC_BYTES: usize = 2_560;
/// The same for a new node.
const NODE_BYTES: usize = 8 << 10;

/// The most allocations that a job wants on this many nodes.
pub(crate) fn allocs_of(job: &Job, nodes: usize) -> usize {
    let of_group = |count: i64| if job.kind.runs_on_every_node() { nodes } else { count.max(0) as usize };
    job.task_groups.iter().map(|group| of_group(group.count)).sum()
}

impl Simulation<'_> {
    /// Refuses a simulation that is too large before it has placed anything, because one evaluation of a system job can fill
    /// the memory.
    pub(super) fn reserve(
        &self,
        team: &Team,
        request: &WhatIfRequest,
        job: Option<&Job>,
    ) -> Result<Option<Held>, ApiError> {
        let new =
            request.new_node.as_ref().map_or(0, |new| new.count.unwrap_or(1).min(super::NODES_MAX)) as usize;
        let jobs = self.state.jobs().map(|(_, job, _)| job);
        let on_new: usize = jobs
            .filter(|job| !job.stop && job.kind.runs_on_every_node())
            .map(|job| allocs_of(job, new))
            .sum();
        let asked = on_new + job.map_or(0, |job| allocs_of(job, self.state.nodes().count() + new));
        self.check_allocs(asked)?;
        let left = [&request.drain, &request.lost_node].into_iter().filter_map(|name| self.node(name).ok());
        let moved: usize = left.map(|node| self.state.allocs_of_node(node.id).count()).sum();
        let open = self
            .state
            .evals()
            .filter(|eval| matches!(eval.status, EvalStatus::Blocked | EvalStatus::Pending));
        let waiting: usize =
            open.filter_map(|eval| self.state.job(&eval.job_key())).map(|job| allocs_of(job, 1)).sum();
        let allocs = (asked + moved + waiting).min(self.allocs_max());
        Account::new(&self.app.answer_memory, team.clone())
            .reserve(Purpose::Computation, allocs * ALLOC_BYTES + new * NODE_BYTES)
    }

    pub(super) fn check_allocs(&self, count: usize) -> Result<(), ApiError> {
        let limit = self.allocs_max();
        if count <= limit {
            return Ok(());
        }
        let advice = if limit < ALLOCS_MAX { "; limits.http_answer_memory_mb sets it" } else { "" };
        Err(ApiError::Refused(format!(
            "simulation too large: it could place {count} allocations, and the limit is {limit}{advice}"
        )))
    }

    fn allocs_max(&self) -> usize {
        ALLOCS_MAX.min(self.app.answer_memory.total() / 2 / ALLOC_BYTES)
    }
}
