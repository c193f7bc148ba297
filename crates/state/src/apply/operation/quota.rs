//! Writes quotas, and checks plans and variables against them.

use std::sync::Arc;

use model::quota::VARIABLES;
use model::{AllocatedResources, Plan, Quota, Variable};

use super::DONE;
use crate::Rule;
use crate::apply::Tx;
use crate::outcome::Refusal;
use crate::outcome::answer::Answer;
use crate::row::RowKey;
use crate::table::Table;

impl Tx<'_> {
    pub(super) fn put_quota(&mut self, quota: &Quota) -> Answer {
        let create_index = self.state.quota(&quota.name).map_or(self.index, |old| old.create_index);
        let mut fresh = Quota { create_index, modify_index: self.index, ..quota.clone() };
        if !self.has_rule(Rule::QuotasKeepTheirForm) {
            fresh.as_written.clear();
        }
        self.state.cluster.quotas.put(&quota.name, Arc::new(fresh));
        self.quota_written(&quota.name)
    }

    pub(super) fn delete_quota(&mut self, name: &str) -> Result<Answer, Refusal> {
        if self.state.quota(name).is_none() {
            return Err(Refusal::UnknownQuota);
        }
        if let Some(namespace) = self.state.namespaces_of_quota(name).next() {
            return Err(Refusal::QuotaInUse { quota: name.to_owned(), namespace: namespace.to_owned() });
        }
        self.state.cluster.quotas.remove(name);
        Ok(self.quota_written(name))
    }

    fn quota_written(&mut self, name: &str) -> Answer {
        self.state.recount_quota(name);
        self.dirty.push(RowKey::quota(name));
        self.touch_table(Table::Namespaces);
        DONE
    }

    /// True if other plans or a new limit have left too little for this plan's placements.
    pub(in crate::apply) fn exceeds_quota(&self, plan: &Plan) -> bool {
        let leaving = plan.stops.iter().map(|stop| stop.alloc_id);
        let Some(mut budget) = self.state.quota_budget(plan.job.namespace(), leaving) else { return false };
        let mut placed = plan.placements.iter().filter_map(|placement| {
            let job = self.state.job_of_placement(plan, placement)?;
            Some((job, AllocatedResources::of_group(job.group(&placement.task_group)?, &placement.given)))
        });
        placed.any(|(job, resources)| budget.charge(&job.node_pool, &resources).is_err())
    }

    /// Refuses a write that grows the variables beyond their quota.
    pub(super) fn check_variable_quota(&self, old: Option<&Variable>, new: &Variable) -> Result<(), Refusal> {
        let growth = new.data.len().saturating_sub(old.map_or(0, |old| old.data.len())) as u64;
        let Some(quota) = self.state.quota_of(&new.namespace).filter(|_| growth > 0) else { return Ok(()) };
        let bytes = self.state.variable_bytes(&quota.name) + growth;
        quota.check_storage(None, VARIABLES, bytes).map_err(|why| Refusal::QuotaExceeded { why })
    }
}
