//! Flushes sled on one thread. Callers that arrive during a flush share the next one.

use std::io;
use std::sync::mpsc;
use std::thread;

use tokio::sync::oneshot;

use super::StoreError;

/// Waiting callers.
const WAITING_MAX: usize = 4096;

type Reply = oneshot::Sender<Result<(), sled::Error>>;

/// Dropping this joins the thread, which releases the database.
pub(super) struct Flusher {
    requests: Option<mpsc::SyncSender<Reply>>,
    thread: Option<thread::JoinHandle<()>>,
}

impl Flusher {
    pub(super) fn begin(db: sled::Db) -> io::Result<Self> {
        let (sender, receiver) = mpsc::sync_channel::<Reply>(WAITING_MAX);
        let thread = runtime::task::vital_thread("client-state", move || {
            while let Ok(first) = receiver.recv() {
                let mut waiting = vec![first];
                waiting.extend(receiver.try_iter());
                let result = db.flush().map(drop);
                for reply in waiting {
                    // The caller may have stopped waiting.
                    let _ = reply.send(result.clone());
                }
            }
        })?;
        Ok(Flusher { requests: Some(sender), thread: Some(thread) })
    }

    pub(super) async fn flush(&self) -> Result<(), StoreError> {
        let (reply, answer) = oneshot::channel();
        self.requests.as_ref().ok_or(StoreError::Gone)?.try_send(reply).map_err(|_| StoreError::Gone)?;
        Ok(answer.await.map_err(|_| StoreError::Gone)??)
    }
}

impl Drop for Flusher {
    fn drop(&mut self) {
        drop(self.requests.take());
        if let Some(thread) = self.thread.take() {
            // Waiting callers have already seen a panic as a closed channel.
            let _ = thread.join();
        }
    }
}
