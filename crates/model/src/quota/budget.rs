//! Sums what allocations use, and decides whether a quota allows one more.

use std::collections::BTreeMap;

use super::{Amounts, Quota, add, amounts, exhausted};
use crate::job::defaults::ALL_NODE_POOL;
use crate::{AllocatedResources, Allocation};

/// What allocations use, by the node pool of their jobs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Usage(BTreeMap<String, Amounts>);

impl Usage {
    /// Counts an allocation, unless its tasks have ended.
    pub fn add(&mut self, alloc: &Allocation) {
        self.change(&alloc.job.node_pool, &alloc.resources, i64::from(alloc.occupies()));
    }

    /// Undoes [`Usage::add`].
    pub fn remove(&mut self, alloc: &Allocation) {
        self.change(&alloc.job.node_pool, &alloc.resources, -i64::from(alloc.occupies()));
    }

    /// The usage of one node pool, or of all for `None`.
    pub fn total(&self, scope: Option<&str>) -> Amounts {
        let mut total = Amounts::new();
        let counted = self.0.iter().filter(|(pool, _)| counts_in(pool, scope));
        for (dimension, amount) in counted.flat_map(|(_, used)| used) {
            add(&mut total, dimension, *amount);
        }
        total
    }

    fn change(&mut self, pool: &str, resources: &AllocatedResources, factor: i64) {
        let used = self.0.entry(pool.to_owned()).or_default();
        for (dimension, amount) in amounts(resources) {
            add(used, &dimension, amount * factor);
        }
        if used.is_empty() {
            self.0.remove(pool);
        }
    }
}

/// A job of the pool `all` may run in any pool, so it counts in each.
fn counts_in(pool: &str, scope: Option<&str>) -> bool {
    scope.is_none_or(|scope| pool == scope || pool == ALL_NODE_POOL)
}

/// A quota, and its usage as a plan would leave it.
#[derive(Debug)]
pub struct Budget<'a> {
    pub quota: &'a Quota,
    pub usage: Usage,
}

impl Budget<'_> {
    /// Checks that one more allocation of a job in `pool` is allowed.
    ///
    /// # Errors
    /// A sentence for each limit that it would exceed. Dimensions that it does not use are not checked.
    pub fn check(&self, pool: &str, resources: &AllocatedResources) -> Result<(), Vec<String>> {
        let pools = self.quota.pool_limits.iter().map(|(name, limits)| (Some(name.as_str()), limits));
        let scopes = std::iter::once((None, &self.quota.limits)).chain(pools);
        let (asked, mut reasons) = (amounts(resources), Vec::new());
        for (scope, limits) in scopes.filter(|(scope, _)| counts_in(pool, *scope)) {
            let used = self.usage.total(scope);
            reasons.extend(asked.iter().filter_map(|(dimension, amount)| {
                let needed = used.get(dimension).unwrap_or(&0).saturating_add(*amount);
                let why = exhausted(dimension, needed, *limits.get(dimension)?)?;
                Some(why + &scope.map(|pool| format!(" in node pool {pool}")).unwrap_or_default())
            }));
        }
        if reasons.is_empty() { Ok(()) } else { Err(reasons) }
    }

    /// Counts one more allocation.
    ///
    /// # Errors
    /// As [`Budget::check`]; nothing is counted then.
    pub fn charge(&mut self, pool: &str, resources: &AllocatedResources) -> Result<(), Vec<String>> {
        self.check(pool, resources)?;
        self.usage.change(pool, resources, 1);
        Ok(())
    }
}
