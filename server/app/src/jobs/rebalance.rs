//! `operator rebalance`: lists moves, and records those that an operator has agreed to. The drainer makes them.

use std::collections::BTreeSet;

use api::rebalance::{Move, Rebalance};
use model::Job;
use scheduler::rebalance::{self, Rebalancing};
use sorting::Inserted;
use state::{Operation, State};

use crate::Jobs;
use crate::requests::error::ApiError;
use crate::requests::team::Team;

impl Jobs<'_> {
    /// The moves for the `wanted` jobs, or with `only_pending` just the number of those under way. Changes nothing.
    pub async fn list_moves(
        self,
        team: &Team,
        only_pending: bool,
        wanted: impl Fn(&Job) -> bool + Send + Sync + 'static,
    ) -> Result<Rebalance, ApiError> {
        // Planning reads every node for every group, so keep it off the request threads.
        let turn = self.app.long_work.turn(team).await;
        let state = self.app.state();
        let listed = turn.run(move || {
            let asked =
                state.moving_allocs().filter(|alloc| alloc.asked_move().is_some() && wanted(&alloc.job));
            let plan = if only_pending { Rebalancing::default() } else { rebalance::plan(&state, &wanted) };
            Ok(shown(&state, asked.count(), plan))
        });
        listed.await
    }

    /// Records those of the `agreed` moves that a plan for their jobs still has, and returns them.
    pub async fn begin_moves(self, team: &Team, agreed: Vec<Move>) -> Result<Rebalance, ApiError> {
        let turn = self.app.long_work.turn(team).await;
        let state = self.app.state();
        let planned = turn.run(move || {
            let jobs: BTreeSet<_> =
                agreed.iter().map(|planned| (&planned.namespace, &planned.job_id)).inserted();
            let ends: BTreeSet<_> =
                agreed.iter().map(|planned| (&planned.alloc_id, &planned.to_node_id)).inserted();
            let mut plan = rebalance::plan(&state, |job| jobs.contains(&(&job.namespace, &job.id)));
            plan.moves.retain(|planned| ends.contains(&(&planned.alloc.id.text(), &planned.to.text())));
            Ok(plan)
        });
        let plan = planned.await?;
        if !plan.moves.is_empty() {
            self.app
                .operate(Operation::AskMoves {
                    moves: plan.moves.iter().map(rebalance::Move::asked).collect(),
                })
                .await?;
        }
        Ok(shown(&self.app.state(), plan.moves.len(), plan))
    }
}

fn shown(state: &State, pending: usize, plan: Rebalancing) -> Rebalance {
    let moves = plan.moves.into_iter().map(|rebalance::Move { alloc, to, reason }| Move {
        alloc_id: alloc.id.text(),
        alloc_name: alloc.name.clone(),
        from_node_id: alloc.node_id.text(),
        from_node_name: alloc.node_name.clone(),
        job_id: alloc.job_id.clone(),
        job_version: alloc.job_version,
        namespace: alloc.namespace.clone(),
        reason,
        to_node_id: to.text(),
        to_node_name: state.node(to).map(|node| node.name.clone()).unwrap_or_default(),
    });
    Rebalance {
        moves: moves.collect::<Vec<_>>().into(),
        pending: pending as u64,
        skipped: plan.skipped.into(),
    }
}
