//! The callers that wait for the commands of an entry.
//!
//! The apply answers them directly. The way back through openraft crosses two more tasks, which would delay the client
//! and the next entry.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use state::Envelope;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use crate::log_types::LogId;
use crate::proposal::{Committed, ProposeError, Reply};

pub(super) type CommitSender = oneshot::Sender<Result<Committed, ProposeError>>;

/// The commands of one entry and their callers, in order.
#[derive(Debug)]
pub(crate) struct Waiters {
    waiting: Mutex<Option<Waiting>>,
    /// The entry is in this server's own log: from then on "not leader" means "unknown".
    appended: AtomicBool,
    /// The decoded commands, so that the leader need not decode its own entry. `None` once applied.
    commands: Mutex<Option<Vec<Envelope>>>,
}

#[derive(Debug)]
struct Waiting {
    answers: Vec<CommitSender>,
    /// Allows the next entry when dropped.
    _permit: OwnedSemaphorePermit,
    _timing: runtime::metrics::Timing<'static>,
}

impl Waiters {
    pub(super) fn new(
        commands: Vec<Envelope>,
        answers: Vec<CommitSender>,
        permit: OwnedSemaphorePermit,
    ) -> Waiters {
        crate::metrics::PROPOSED.add(answers.len() as u64);
        let _timing = crate::metrics::COMMIT.start();
        let waiting = Mutex::new(Some(Waiting { answers, _permit: permit, _timing }));
        Waiters { waiting, appended: AtomicBool::new(false), commands: Mutex::new(Some(commands)) }
    }

    pub(super) fn appended(&self) -> bool {
        self.appended.load(Ordering::Acquire)
    }

    /// Sends each caller its outcome, unless the callers are already answered.
    pub(super) fn applied(&self, reply: Reply) {
        let Some(waiting) = self.waiting.lock().take() else { return };
        let mut outcomes = reply.0.into_iter();
        for answer in waiting.answers {
            let committed = outcomes
                .next()
                .map(|(index, outcome)| Committed { index, outcome })
                .ok_or_else(|| ProposeError::Unknown("applied without an outcome".into()));
            // The caller may have given up.
            let _ = answer.send(committed);
        }
    }

    /// Sends each caller `error`, unless the callers are already answered.
    pub(super) fn refuse(&self, error: &ProposeError) {
        if let Some(waiting) = self.waiting.lock().take() {
            refuse(waiting.answers, error);
        }
    }
}

pub(super) fn refuse(waiting: impl IntoIterator<Item = CommitSender>, error: &ProposeError) {
    for answer in waiting {
        // The caller may have given up.
        let _ = answer.send(Err(error.clone()));
    }
}

/// The waiters of entries that are appended but not yet applied, by index.
#[derive(Default)]
pub(crate) struct WaitersByEntry(Mutex<BTreeMap<u64, (LogId, Arc<Waiters>)>>);

impl WaitersByEntry {
    /// Registers the waiters of an appended entry.
    pub(crate) fn appended(&self, at: LogId, group: &Arc<Waiters>) {
        group.appended.store(true, Ordering::Release);
        self.0.lock().insert(at.index, (at, Arc::clone(group)));
    }

    /// Takes the commands of an entry that this server proposed.
    pub(crate) fn commands(&self, at: LogId) -> Option<Vec<Envelope>> {
        let group = self.0.lock().get(&at.index).filter(|(appended, _)| *appended == at)?.1.clone();
        group.commands.lock().take()
    }

    /// Answers the entry's callers. Returns the reply for openraft, which is empty if they were answered.
    pub(crate) fn applied(&self, at: LogId, reply: Reply) -> Reply {
        let group = {
            let mut groups = self.0.lock();
            // Entries that another leader replaced are never applied.
            while groups.first_key_value().is_some_and(|(index, _)| *index < at.index) {
                groups.pop_first();
            }
            groups.remove(&at.index)
        };
        match group {
            Some((appended, group)) if appended == at => {
                group.applied(reply);
                Reply::default()
            }
            _ => reply,
        }
    }
}

#[cfg(test)]
mod tests {
    use state::{Command, Outcome};
    use tokio::sync::Semaphore;
    use wal::Position;

    use super::*;
    use crate::log_types::log_id;

    fn at(term: u64, index: u64) -> LogId {
        log_id(Position { term, node: 1, index })
    }

    #[tokio::test]
    async fn only_the_matching_entry_answers_its_waiters() {
        let (groups, places) = (WaitersByEntry::default(), Arc::new(Semaphore::new(3)));
        let mut waiting = Vec::new();
        for entry in [at(1, 5), at(1, 6), at(1, 7)] {
            let (answer, answered) = oneshot::channel();
            let permit = Arc::clone(&places).acquire_owned().await.unwrap();
            let group = Arc::new(Waiters::new(Vec::new(), vec![answer], permit));
            groups.appended(entry, &group);
            waiting.push((group, answered));
        }
        let reply = || Reply(vec![(9, Outcome::Done)]);
        assert_eq!(groups.applied(at(1, 5), reply()).0.len(), 0);
        assert_eq!(groups.applied(at(2, 6), reply()).0.len(), 1, "another leader's entry");
        let committed = waiting.remove(0).1.await.unwrap().unwrap();
        assert_eq!((committed.index, places.available_permits()), (9, 1));

        let (overtaken, mut answered) = waiting.remove(0);
        answered.try_recv().unwrap_err();
        overtaken.refuse(&ProposeError::Unknown("lost".into()));
        answered.await.unwrap().unwrap_err();
        assert_eq!(groups.applied(at(2, 8), reply()).0.len(), 1, "what is older is forgotten");
        assert!(groups.0.lock().is_empty());
    }

    #[tokio::test]
    async fn commands_are_taken_once() {
        let (groups, places) = (WaitersByEntry::default(), Arc::new(Semaphore::new(1)));
        let noop = Envelope { trace: String::new(), now_ns: 1, command: Command::Noop };
        let group = Arc::new(Waiters::new(vec![noop], Vec::new(), places.acquire_owned().await.unwrap()));
        groups.appended(at(1, 5), &group);
        assert!(groups.commands(at(2, 5)).is_none(), "another leader's entry");
        assert_eq!(groups.commands(at(1, 5)).unwrap().len(), 1);
        assert!(groups.commands(at(1, 5)).is_none(), "applied by now");
    }
}
