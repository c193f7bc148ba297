//! Remembers the parsed policies. Each use compares them with the state's rows by address, so none goes stale, whether
//! it was changed by a write, by replication or by a restore.

use std::cmp::Reverse;
use std::sync::Arc;

use model::sentinel::{Scope, SentinelPolicy};
use parking_lot::RwLock;
use sentinel::SyntaxError;
use sorting::SliceOrder;
use state::State;

#[derive(Default)]
pub(crate) struct Cache {
    /// By name, as in the state.
    all: RwLock<Vec<Arc<Parsed>>>,
}

pub(super) struct Parsed {
    pub(super) stored: Arc<SentinelPolicy>,
    /// Only a policy that another version of Drover accepted can fail to parse.
    pub(super) program: Result<sentinel::Policy, SyntaxError>,
}

impl Cache {
    /// The state's policies of one scope, the strictest first.
    pub(super) fn of_scope(&self, state: &State, scope: Scope) -> Vec<Arc<Parsed>> {
        let address = |policy| Arc::as_ptr(policy);
        let mut all = self.all.read();
        if !state.sentinel_policies("").map(address).eq(all.iter().map(|parsed| Arc::as_ptr(&parsed.stored)))
        {
            drop(all);
            let mut changing = self.all.write();
            *changing = state.sentinel_policies("").map(|stored| parsed(&changing, stored)).collect();
            all = parking_lot::RwLockWriteGuard::downgrade(changing);
        }
        let mut wanted: Vec<_> = all.iter().filter(|parsed| parsed.stored.scope == scope).cloned().collect();
        wanted.order_by_key(|parsed| Reverse(parsed.stored.enforcement_level));
        wanted
    }
}

fn parsed(known: &[Arc<Parsed>], stored: &Arc<SentinelPolicy>) -> Arc<Parsed> {
    match known.iter().find(|parsed| Arc::ptr_eq(&parsed.stored, stored)) {
        Some(parsed) => parsed.clone(),
        None => Arc::new(Parsed { stored: stored.clone(), program: sentinel::Policy::parse(&stored.policy) }),
    }
}
