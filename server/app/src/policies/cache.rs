//! Remembers parsed policies, as many as fit. Each use compares them with the state's rows by address, so none goes
//! stale, whether it was changed by a write, by replication or by a restore.
//!
//! No policy makes room for another. Every request uses all policies in the same order, so each would be gone just
//! before its next use.

use std::collections::HashMap;
use std::sync::Arc;

use model::sentinel::SentinelPolicy;
use parking_lot::Mutex;
use sentinel::SyntaxError;
use state::State;

/// What the parsed policies and their regular expressions may take. Any further one is parsed for each request.
const BYTES_MAX: usize = 64 << 20;

#[derive(Default)]
pub struct Cache(Mutex<Kept>);

#[derive(Default)]
struct Kept {
    /// Each with its size after its last use.
    by_name: HashMap<String, (Arc<Parsed>, usize)>,
    bytes: usize,
}

pub struct Parsed {
    pub(super) stored: Arc<SentinelPolicy>,
    /// Only a policy that another version of Drover accepted can fail to parse.
    pub program: Result<sentinel::Policy, SyntaxError>,
}

impl Cache {
    /// How many policies are kept.
    pub fn count(&self) -> usize {
        self.0.lock().by_name.len()
    }

    /// The memory that they take.
    pub fn bytes(&self) -> usize {
        self.0.lock().bytes
    }

    /// Forgets the policies that the state no longer has.
    pub fn follow(&self, state: &State) {
        let mut kept = self.0.lock();
        kept.by_name.retain(|name, _| state.sentinel_policy(name).is_some());
        kept.bytes = kept.by_name.values().map(|(_, bytes)| bytes).sum();
    }

    /// The parsed form of each of these policies, unless one is not kept.
    pub(super) fn all<'a>(
        &self,
        stored: impl Iterator<Item = &'a Arc<SentinelPolicy>>,
    ) -> Option<Vec<Arc<Parsed>>> {
        let kept = self.0.lock();
        stored.map(|stored| kept.get(stored)).collect()
    }

    /// Lends a parsed policy, and keeps it afterwards if it fits. No lock is held while it is parsed or used.
    pub fn with<T>(&self, stored: &Arc<SentinelPolicy>, evaluate: impl FnOnce(&Parsed) -> T) -> T {
        let known = self.0.lock().get(stored);
        let parsed = known.unwrap_or_else(|| {
            Arc::new(Parsed { stored: stored.clone(), program: sentinel::Policy::parse(&stored.policy) })
        });
        let result = evaluate(&parsed);
        let bytes = parsed.program.as_ref().map_or(0, sentinel::Policy::bytes);
        let kept = &mut *self.0.lock();
        kept.bytes -= kept.by_name.remove(&stored.name).map_or(0, |(_, bytes)| bytes);
        if kept.bytes + bytes <= BYTES_MAX {
            kept.bytes += bytes;
            kept.by_name.insert(stored.name.clone(), (parsed, bytes));
        }
        result
    }
}

impl Kept {
    fn get(&self, stored: &Arc<SentinelPolicy>) -> Option<Arc<Parsed>> {
        let (parsed, _) = self.by_name.get(&stored.name)?;
        Arc::ptr_eq(&parsed.stored, stored).then(|| parsed.clone())
    }
}
