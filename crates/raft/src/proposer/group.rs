//! Who waits for the commands of an entry.
//!
//! They are answered by whoever applies the entry: the way back through openraft crosses two more tasks, for which a client
//! would wait, and so would the next entry.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use state::Envelope;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::{Committed, ProposeError};
use crate::lock::lock;
use crate::type_config::{LogId, Reply};

pub(super) type Answer = oneshot::Sender<Result<Committed, ProposeError>>;

/// The commands that share an entry, in order.
#[derive(Debug)]
pub(crate) struct Group {
    waiting: Mutex<Option<Waiting>>,
    /// The entry is in this server's own log: from then on "not leader" means "unknown".
    appended: AtomicBool,
    /// As they were proposed: only the others read them from the log. None once they are applied.
    commands: Mutex<Option<Vec<Envelope>>>,
}

#[derive(Debug)]
struct Waiting {
    answers: Vec<Answer>,
    /// Its place in flight.
    _permit: OwnedSemaphorePermit,
    _timing: runtime::metrics::Timing<'static>,
}

impl Group {
    pub(super) fn new(commands: Vec<Envelope>, answers: Vec<Answer>, permit: OwnedSemaphorePermit) -> Group {
        crate::timers::PROPOSED.add(answers.len() as u64);
        let _timing = crate::timers::COMMIT.start();
        let waiting = Mutex::new(Some(Waiting { answers, _permit: permit, _timing }));
        Group { waiting, appended: AtomicBool::new(false), commands: Mutex::new(Some(commands)) }
    }

    pub(super) fn appended(&self) -> bool {
        self.appended.load(Ordering::Acquire)
    }

    /// Tells everybody what became of the entry, unless they know.
    pub(super) fn applied(&self, reply: Reply) {
        let Some(waiting) = lock(&self.waiting).take() else { return };
        let mut outcomes = reply.0.into_iter();
        for answer in waiting.answers {
            let committed = outcomes
                .next()
                .map(|(index, outcome)| Committed { index, outcome })
                .ok_or_else(|| ProposeError::Unknown("applied without an outcome".into()));
            // The asker may have given up.
            let _ = answer.send(committed);
        }
    }

    /// Tells everybody why there is no outcome, unless there is one.
    pub(super) fn refuse(&self, error: &ProposeError) {
        if let Some(waiting) = lock(&self.waiting).take() {
            refuse(waiting.answers, error);
        }
    }
}

/// Tells everybody who waits why there is no outcome.
pub(super) fn refuse(waiting: impl IntoIterator<Item = Answer>, error: &ProposeError) {
    for answer in waiting {
        // The asker may have given up.
        let _ = answer.send(Err(error.clone()));
    }
}

/// Groups whose entries are in this server's log and not applied yet, by index.
#[derive(Default)]
pub(crate) struct Groups(Mutex<BTreeMap<u64, (LogId, Arc<Group>)>>);

impl Groups {
    /// The group's entry is in the log.
    pub(crate) fn appended(&self, at: LogId, group: &Arc<Group>) {
        group.appended.store(true, Ordering::Release);
        lock(&self.0).insert(at.index, (at, Arc::clone(group)));
    }

    /// The commands of an entry that was proposed here, once.
    pub(crate) fn commands(&self, at: LogId) -> Option<Vec<Envelope>> {
        let group = lock(&self.0).get(&at.index).filter(|(appended, _)| *appended == at)?.1.clone();
        lock(&group.commands).take()
    }

    /// Answers those who wait for an entry; what is left of the reply is openraft's.
    pub(crate) fn applied(&self, at: LogId, reply: Reply) -> Reply {
        let group = {
            let mut groups = lock(&self.0);
            // Entries of an earlier reign that another leader's have replaced are never applied.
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

    use super::*;
    use crate::type_config::log_id;
    use crate::wal::Position;

    fn at(term: u64, index: u64) -> LogId {
        log_id(Position { term, node: 1, index })
    }

    #[tokio::test]
    async fn only_the_entry_itself_answers_who_waits_for_it() {
        let (groups, places) = (Groups::default(), Arc::new(Semaphore::new(3)));
        let mut waiting = Vec::new();
        for entry in [at(1, 5), at(1, 6), at(1, 7)] {
            let (answer, answered) = oneshot::channel();
            let permit = Arc::clone(&places).acquire_owned().await.unwrap();
            let group = Arc::new(Group::new(Vec::new(), vec![answer], permit));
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
        assert!(lock(&groups.0).is_empty());
    }

    #[tokio::test]
    async fn commands_are_taken_once() {
        let (groups, places) = (Groups::default(), Arc::new(Semaphore::new(1)));
        let noop = Envelope { trace: String::new(), now_ns: 1, command: Command::Noop };
        let group = Arc::new(Group::new(vec![noop], Vec::new(), places.acquire_owned().await.unwrap()));
        groups.appended(at(1, 5), &group);
        assert!(groups.commands(at(2, 5)).is_none(), "another leader's entry");
        assert_eq!(groups.commands(at(1, 5)).unwrap().len(), 1);
        assert!(groups.commands(at(1, 5)).is_none(), "applied by now");
    }
}
