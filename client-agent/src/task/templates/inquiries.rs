//! Lets `job wait` ask a task's templates about a rolling restart that the servers have not heard of yet.

use std::collections::BTreeMap;
use std::time::Duration;

use model::job::{ChangeMode, Template};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

/// How long an inquiry waits. A server gives up a node that is silent for twice as long.
pub(super) const LIMIT: Duration = Duration::from_secs(5);
const QUEUED_MAX: usize = 16;

/// What a task's rolling templates have made of their newest data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Currency {
    /// The task runs with it.
    Current,
    /// A change may still restart the task.
    Pending,
    /// A template cannot be rendered with it, so the task runs on with the former text.
    LacksData,
}

/// It is dropped while a change is pending.
pub(super) type Reply = oneshot::Sender<Currency>;

/// The running tasks with templates, by allocation and name.
#[derive(Default)]
pub(crate) struct Inquiries(Mutex<BTreeMap<(String, String), mpsc::Sender<Reply>>>);

/// The inquiries about one process of a task.
pub(crate) struct Inbox {
    new: mpsc::Receiver<Reply>,
    waiting: Vec<Reply>,
    /// That lasts until the process ends.
    pub(super) owes_restart: bool,
}

pub(crate) fn is_rolling(template: &Template) -> bool {
    template.change_mode == Some(ChangeMode::Rolling)
}

impl Inquiries {
    pub(crate) fn inbox(&self, alloc: String, task: String) -> Inbox {
        let ((sender, new), mut all) = (mpsc::channel(QUEUED_MAX), self.0.lock());
        all.retain(|_, sender| !sender.is_closed());
        all.insert((alloc, task), sender);
        Inbox { new, waiting: Vec::new(), owes_restart: false }
    }

    pub(crate) async fn ask(&self, alloc: String, task: String) -> Currency {
        let (reply, answer) = oneshot::channel();
        let is_asked = self.0.lock().get(&(alloc, task)).is_some_and(|inbox| inbox.try_send(reply).is_ok());
        if is_asked && let Ok(Ok(currency)) = tokio::time::timeout(LIMIT, answer).await {
            return currency;
        }
        Currency::Pending
    }
}

impl Inbox {
    /// Answers the waiting inquiries if it can, and waits for a new one. Cancel-safe.
    pub(super) fn next(&mut self, currency: Currency) -> impl Future<Output = Option<Reply>> {
        self.waiting.retain(|reply| !self.owes_restart && !reply.is_closed());
        for reply in self.waiting.extract_if(.., |_| currency != Currency::Pending) {
            // The caller may just have given up.
            let _ = reply.send(currency);
        }
        self.new.recv()
    }

    pub(super) fn hold(&mut self, reply: Reply) {
        self.waiting.push(reply);
    }
}
