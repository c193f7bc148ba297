//! Entries that a leader has sent on before its own disk had them.
//!
//! A leader's sync and those of its followers go on side by side, which takes a third off the time that a write takes.
//! openraft is told that such an entry is written as soon as it is queued, and therefore counts this server into the
//! quorum too early. So whoever would tell anybody what follows from that waits here until it is true: before a committed
//! entry is applied, before a follower learns that it is committed, and before this server, by then a follower itself,
//! agrees with another leader about its log (docs/adr/0017).

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex};

use model::injected_faults::{self, Bug};
use tokio::sync::Notify;

use crate::lock::lock;
use crate::look::until;

/// What is not on this server's disk yet, in order.
#[derive(Default)]
pub(crate) struct Ahead {
    open: Mutex<Open>,
    changed: Notify,
}

#[derive(Default)]
struct Open {
    /// The first index of each append.
    firsts: VecDeque<u64>,
    /// The log takes nothing any more: what waits will never be on disk.
    failed: bool,
}

impl Ahead {
    /// Notes an append that begins at `first`. The log has to end them in the order in which they began.
    pub(crate) fn begin(self: &Arc<Ahead>, first: u64) -> Append {
        lock(&self.open).firsts.push_back(first);
        Append { ahead: Arc::clone(self), written: false }
    }

    /// Waits until every entry up to `upto` is on disk.
    ///
    /// # Errors
    /// The log has failed or was closed before.
    pub(crate) async fn written(&self, upto: u64) -> io::Result<()> {
        if injected_faults::is_active(Bug::CommitBeforeSync) {
            return Ok(());
        }
        until(&self.changed, || {
            let open = lock(&self.open);
            if open.firsts.front().is_none_or(|first| *first > upto) {
                return Some(Ok(()));
            }
            open.failed.then(|| Err(io::Error::other("the log ended before it had written what was sent")))
        })
        .await
    }
}

/// An append under way. One that is dropped without having been written is what a log leaves behind that failed.
pub(crate) struct Append {
    ahead: Arc<Ahead>,
    written: bool,
}

impl Append {
    /// It is on disk, or could not be put there.
    pub(crate) fn end(mut self, result: &io::Result<()>) {
        self.written = result.is_ok();
    }
}

impl Drop for Append {
    fn drop(&mut self) {
        let mut open = lock(&self.ahead.open);
        if self.written {
            open.firsts.pop_front();
        } else {
            open.failed = true;
        }
        drop(open);
        self.ahead.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn whoever_waits_goes_on_when_its_entries_are_written() {
        let ahead = Arc::new(Ahead::default());
        ahead.written(u64::MAX).await.unwrap();
        let (first, second) = (ahead.begin(5), ahead.begin(8));
        ahead.written(4).await.unwrap();
        let mut waiting = pin!(ahead.written(7));
        assert!(timeout(Duration::from_millis(10), &mut waiting).await.is_err());
        first.end(&Ok(()));
        waiting.await.unwrap();
        let mut waiting = pin!(ahead.written(8));
        assert!(timeout(Duration::from_millis(10), &mut waiting).await.is_err());
        drop(second);
        waiting.await.unwrap_err();
        ahead.written(7).await.unwrap();
    }
}
