//! Keeps the placements of one pass within the namespace's quota.

use std::collections::BTreeMap;

use model::quota::Budget;
use model::resources::Assigned;
use model::{AllocMetric, AllocatedResources, Evaluation, TaskGroup};

use crate::stack::{Choice, PlacementHints, Refused, Stack};

pub(super) struct QuotaCheck<'a> {
    budget: Budget<'a>,
    /// The metrics of the groups that reached a limit.
    refused: BTreeMap<String, AllocMetric>,
}

impl<'a> QuotaCheck<'a> {
    pub(super) fn new(budget: Budget<'a>) -> Self {
        QuotaCheck { budget, refused: BTreeMap::new() }
    }

    /// Like [`Stack::select`], if the quota allows one more allocation of the group.
    pub(super) fn select(
        &mut self,
        stack: &mut Stack<'_>,
        group: &TaskGroup,
        hints: &PlacementHints,
    ) -> Result<Choice, Refused> {
        // A system job does not wait for quota on a node that it cannot use.
        if hints.only.is_some_and(|node| !stack.is_candidate(node)) {
            return stack.select(group, hints);
        }
        if let Some(metric) = self.refused.get_mut(&group.name) {
            metric.coalesced_failures += 1;
            return Err(Refused::Exhausted);
        }
        let pool = &stack.job().node_pool;
        // The first check spares the search. Cores and devices are known only once a node is chosen.
        let quota_exhausted =
            match self.budget.check(pool, &AllocatedResources::of_group(group, &Assigned::default())) {
                Err(reasons) => reasons,
                Ok(()) => {
                    let choice = stack.select(group, hints)?;
                    match self.budget.charge(pool, &AllocatedResources::of_group(group, &choice.given)) {
                        Ok(()) => return Ok(choice),
                        Err(reasons) => reasons,
                    }
                }
            };
        let base = stack.base_metric();
        let metric = AllocMetric { quota_exhausted, nodes_evaluated: base.nodes_in_pool, ..base };
        self.refused.insert(group.name.clone(), metric);
        Err(Refused::Exhausted)
    }

    /// Adds the refusals to the evaluation's failures.
    pub(super) fn report(self, eval: &mut Evaluation) {
        for (group, metric) in self.refused {
            eval.failed_tg_allocs.insert(group, Box::new(metric));
        }
    }
}
