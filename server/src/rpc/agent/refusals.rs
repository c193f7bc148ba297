//! Logs which agents were refused and why. An agent retries every few seconds, so a repeat is logged once a minute.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use model::Node;
use model::codec::decode;
use model::id::NodeId;
use parking_lot::Mutex;
use proto::v1::Hello;
use runtime::Ticks;

pub const QUIET: Duration = Duration::from_secs(60);
/// The most refusals to remember. Callers choose their own IDs, so there can be any number.
const REMEMBERED_MAX: usize = 16_384;
/// The most characters of a name to log. The name of a refused node has not been validated.
const NAME_MAX: usize = 128;

/// When each refusal was last logged, by a hash of node and reason.
#[derive(Default)]
pub struct RefusalLog(Mutex<HashMap<u64, Ticks>>);

impl RefusalLog {
    pub(super) fn write(&self, hello: &Hello, reason: &str, now: Ticks) {
        if self.is_due(&hello.node_id, reason, now) && transport::may_log_refusal() {
            let node = hello.node_id.parse::<NodeId>().unwrap_or_default();
            let name = decode::<Node>(&hello.node).map(|node| node.name).unwrap_or_default();
            let name: String = name.chars().take(NAME_MAX).collect();
            tracing::warn!(%node, name, reason = %transport::cut_for_log(reason), "an agent was refused");
        }
    }

    pub fn is_due(&self, node: &str, reason: &str, now: Ticks) -> bool {
        let mut hasher = DefaultHasher::new();
        (node, reason).hash(&mut hasher);
        let mut logged = self.0.lock();
        if logged.get(&hasher.finish()).is_some_and(|at| now.since(*at) < QUIET) {
            return false;
        }
        if logged.len() >= REMEMBERED_MAX {
            logged.clear();
        }
        logged.insert(hasher.finish(), now);
        true
    }
}
