//! Turns what the scheduler has done in a simulation into the answer.

use std::collections::BTreeMap;

use api::whatif::{Move, Unplaced, WhatIf};
use model::id::AllocId;
use sorting::SliceOrder;
use state::State;

use super::Simulation;

impl Simulation<'_> {
    pub(super) fn answer(&self, before: &State) -> WhatIf {
        let mut moves: BTreeMap<AllocId, Move> = BTreeMap::new();
        for (id, why) in &self.stopped {
            let Some(alloc) = before.alloc(*id) else { continue };
            let is_cut_off = alloc.job.kind.runs_to_completion()
                && self.state.alloc(*id).is_some_and(|after| after.is_cut_off_by_drain());
            let why = if is_cut_off { "batch work is not moved; the drain's deadline ends it" } else { why };
            let left_behind = Some(scheduler::explain::left_behind(alloc)).filter(|data| !data.is_empty());
            let job = before.job(&alloc.job_key()).filter(|_| before.is_protected(alloc));
            let pin = job.and_then(|job| scheduler::protected::pin(before, job, alloc));
            let pinned_by = pin.map(|pin| pin.claim.id(pin.node_id));
            moves.insert(
                *id,
                Move {
                    from: alloc.node_id.text(),
                    why: why.to_owned(),
                    left_behind,
                    pinned_by,
                    ..move_of(alloc)
                },
            );
        }
        for alloc in
            self.placed.iter().filter_map(|id| self.state.alloc(*id)).filter(|alloc| !alloc.terminal())
        {
            let to = alloc.node_id.text();
            match moves.get_mut(&alloc.previous_allocation) {
                Some(moved) => moved.to = to,
                None => drop(moves.insert(alloc.id, Move { to, why: "placed".to_owned(), ..move_of(alloc) })),
            }
        }
        let unplaced = self.unplaced.values().flat_map(|eval| {
            let short = eval.queued_allocations.iter().filter(|(_, queued)| **queued > 0);
            short.map(|(group, &count)| Unplaced {
                count,
                group: group.clone(),
                job_id: eval.job_id.clone(),
                metric: eval.failed_tg_allocs.get(group).map(|metric| (&**metric).into()),
                namespace: eval.namespace.clone(),
            })
        });
        let unplaced = unplaced.chain(self.stranded.iter().map(|((job, group), &count)| Unplaced {
            count,
            group: group.clone(),
            job_id: job.id().to_owned(),
            metric: None,
            namespace: job.namespace().to_owned(),
        }));
        // Group the moves by job, since id order means nothing to a reader.
        let mut moves: Vec<Move> = moves.into_values().collect();
        let place = |one: &Move| (one.namespace.clone(), one.job_id.clone(), one.name.clone());
        moves.order_by_cached_key(place);
        WhatIf {
            evaluations: self.evaluations,
            index: before.index(),
            unplaced: unplaced.collect(),
            moves,
            ..WhatIf::default()
        }
    }
}

fn move_of(alloc: &model::Allocation) -> Move {
    Move {
        alloc_id: alloc.id.text(),
        group: alloc.task_group.clone(),
        job_id: alloc.job_id.clone(),
        name: alloc.name.clone(),
        namespace: alloc.namespace.clone(),
        ..Move::default()
    }
}
