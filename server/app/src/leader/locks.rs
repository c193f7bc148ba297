//! Expires variable locks that are not renewed. Only the leader tracks the deadlines, so a new leader gives every lock
//! its full TTL again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::Variable;
use model::id::LockId;
use parking_lot::Mutex;
use state::{Command, Operation, Table};
use tokio::time::Instant;

use crate::App;

/// Interval between checks while a lock is held.
const TICK: Duration = Duration::from_millis(250);

/// The expiry time of each lock.
#[derive(Default)]
pub struct Locks {
    deadlines: Mutex<BTreeMap<LockId, Instant>>,
}

impl Locks {
    pub fn renew(&self, id: LockId, ttl_ns: i64) {
        let mut deadlines = self.deadlines.lock();
        deadlines.insert(id, Instant::now() + Duration::from_nanos(ttl_ns.unsigned_abs()));
    }

    /// Returns the variables whose lock has expired. Starts timers for new locks and drops those of released locks.
    fn ended(&self, locked: &[Arc<Variable>]) -> Vec<Arc<Variable>> {
        let mut deadlines = self.deadlines.lock();
        let now = Instant::now();
        let mut known = std::mem::take(&mut *deadlines);
        let mut ended = Vec::new();
        for variable in locked {
            let Some(lock) = &variable.lock else { continue };
            let ttl = Duration::from_nanos(lock.ttl_ns.unsigned_abs());
            let deadline = known.remove(&lock.id).unwrap_or(now + ttl);
            if deadline <= now {
                ended.push(variable.clone());
            }
            deadlines.insert(lock.id, deadline);
        }
        ended
    }

    fn clear(&self) {
        self.deadlines.lock().clear();
    }
}

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    app.leader.locks.clear();
    let mut interval = tokio::time::interval(TICK);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        let index = app.state().index();
        let locked: Vec<_> = app.state().locked_variables().cloned().collect();
        for variable in app.leader.locks.ended(&locked) {
            let Some(lock) = &variable.lock else { continue };
            let operation = Operation::ExpireLock {
                tenure,
                namespace: variable.namespace.clone(),
                path: variable.path.clone(),
                id: lock.id,
            };
            if let Err(error) = app.propose(Command::Operate { operation }).await {
                tracing::debug!(namespace = variable.namespace, path = variable.path, %error, "failed to expire variable lock; will retry");
            }
        }
        if locked.is_empty() {
            app.tables.beyond(&[Table::Variables], index).await;
        }
    }
}
