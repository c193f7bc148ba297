//! Runs long computations for requests beside the threads that answer requests, and shares the room among teams.
//!
//! A request first waits behind those of its own team, and only then for a thread. So however many requests one team
//! sends, it has half of the threads at most, and as many places in the queue for them.

use std::collections::HashMap;
use std::future::poll_fn;
use std::sync::{Arc, Weak};
use std::task::Poll;

use futures::FutureExt;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::error::ApiError;
use super::team::Team;

/// The threads, and each team's share of them.
pub struct LongWork {
    threads: Arc<Semaphore>,
    threads_per_team: usize,
    /// A share ends with the last request of its team.
    shares: Mutex<HashMap<Team, Weak<Semaphore>>>,
}

/// The right to one thread. A request copies its input only once it has this, so that waiting takes no memory.
pub struct Turn {
    _permits: [Option<OwnedSemaphorePermit>; 2],
}

impl LongWork {
    /// Without ACLs all requests have the same team, which therefore gets all threads.
    pub fn for_this_machine(acls_enabled: bool) -> Self {
        let threads = std::thread::available_parallelism().map_or(2, |cores| cores.get().clamp(2, 8));
        LongWork::new(threads, if acls_enabled { threads / 2 } else { threads })
    }

    pub fn new(threads: usize, threads_per_team: usize) -> Self {
        LongWork { threads: Arc::new(Semaphore::new(threads)), threads_per_team, shares: Mutex::default() }
    }

    /// Waits for the team's turn.
    pub async fn turn(&self, team: &Team) -> Turn {
        // No semaphore is ever closed.
        let of_share = self.share_of(team).acquire_owned().await.ok();
        Turn { _permits: [self.threads.clone().acquire_owned().await.ok(), of_share] }
    }

    /// Runs a future that may compute for long between its waits. It has a turn only while it computes, and must take no
    /// other.
    pub async fn in_turns<T>(&self, team: &Team, mut work: impl Future<Output = T> + Unpin) -> T {
        loop {
            let turn = self.turn(team).await;
            let step =
                poll_fn(|context| Poll::Ready(runtime::blocking::in_place(|| work.poll_unpin(context))));
            if let Poll::Ready(result) = step.await {
                return result;
            }
            drop(turn);
            futures::pending!();
        }
    }

    fn share_of(&self, team: &Team) -> Arc<Semaphore> {
        let mut shares = self.shares.lock();
        shares.get(team).and_then(Weak::upgrade).unwrap_or_else(|| {
            let share = Arc::new(Semaphore::new(self.threads_per_team));
            shares.retain(|_, other| other.strong_count() > 0);
            shares.insert(team.clone(), Arc::downgrade(&share));
            share
        })
    }
}

impl Drop for Turn {
    /// A turn ends on the thread that has done the work. Over time that is each of dozens, which then go idle.
    fn drop(&mut self) {
        memory::return_spare_pages();
    }
}

impl Turn {
    /// Runs the work. The turn lasts until that ends, also if the caller has left.
    ///
    /// # Errors
    /// That of the work, or that it has panicked.
    pub async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let span = tracing::Span::current();
        let done = runtime::task::spawn_blocking(move || {
            let _turn = self;
            span.in_scope(work)
        });
        done.await.map_err(|error| ApiError::Internal(error.to_string()))?
    }
}
