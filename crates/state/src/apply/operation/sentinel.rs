//! Writes Sentinel policies. Admission evaluates them, never `apply`, because a policy may read the clock.

use std::sync::Arc;

use model::sentinel::SentinelPolicy;

use super::DONE;
use crate::apply::Tx;
use crate::{Answer, RowKey, Table};

impl Tx<'_> {
    pub(super) fn put_sentinel_policy(&mut self, policy: &SentinelPolicy) -> Answer {
        let create_index =
            self.state.sentinel_policy(&policy.name).map_or(self.index, |old| old.create_index);
        let fresh = SentinelPolicy { create_index, modify_index: self.index, ..policy.clone() };
        self.state.cluster.sentinel_policies.put(&policy.name, Arc::new(fresh));
        self.dirty.push(RowKey::sentinel_policy(&policy.name));
        self.touch_table(Table::Configurations);
        DONE
    }

    /// Answers the number of deleted policies.
    pub(super) fn delete_sentinel_policy(&mut self, name: &str) -> Answer {
        let existed = self.state.cluster.sentinel_policies.remove(name).is_some();
        self.dirty.push(RowKey::sentinel_policy(name));
        self.touch_table(Table::Configurations);
        Answer::Deleted(existed.into())
    }
}
