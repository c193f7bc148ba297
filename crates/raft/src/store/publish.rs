//! Publishes a new state: first a pointer swap, then, after the callers are answered, one batch of events per
//! subscriber.

use std::sync::Arc;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use state::{Event, State};
use tokio::sync::{mpsc, watch};

use crate::subscription::{Batch, Subscription};

/// How far the state machine has come.
#[derive(Debug, Clone, Default)]
pub(crate) struct Progress {
    /// Raft index of the last applied entry; `None` before the first.
    pub(crate) applied: Option<u64>,
    /// The state after it.
    pub(crate) state: Arc<State>,
}

/// The newest state and its subscribers.
pub(crate) struct Publisher {
    newest: ArcSwap<State>,
    states: watch::Sender<Arc<State>>,
    progress: watch::Sender<Progress>,
    subscribers: Mutex<Vec<Subscriber>>,
}

struct Subscriber {
    /// Index of the state that it begins with.
    start: u64,
    batches: mpsc::Sender<Arc<Batch>>,
}

impl Publisher {
    pub(crate) fn new(state: Arc<State>, applied: Option<u64>) -> Publisher {
        Publisher {
            newest: ArcSwap::new(Arc::clone(&state)),
            states: watch::Sender::new(Arc::clone(&state)),
            progress: watch::Sender::new(Progress { applied, state }),
            subscribers: Mutex::new(Vec::new()),
        }
    }

    pub(crate) fn state(&self) -> Arc<State> {
        self.newest.load_full()
    }

    pub(crate) fn watch_state(&self) -> watch::Receiver<Arc<State>> {
        self.states.subscribe()
    }

    pub(crate) fn progress(&self) -> watch::Receiver<Progress> {
        self.progress.subscribe()
    }

    /// Makes `state` visible to readers. Call it before answering the proposers, so that they can read their own
    /// writes.
    pub(crate) fn show(&self, state: &Arc<State>, applied: Option<u64>) {
        self.newest.store(Arc::clone(state));
        self.progress.send_replace(Progress { applied, state: Arc::clone(state) });
    }

    /// Notifies subscribers of a visible state. A subscriber with a full queue gets `Lagged` and must start again from
    /// a state.
    pub(crate) fn publish(&self, state: &Arc<State>, events: Option<Vec<(u64, Event)>>) {
        let mut subscribers = self.subscribers.lock();
        if let Some(events) = events
            && !subscribers.is_empty()
        {
            let batch = Arc::new(Batch { state: Arc::clone(state), events });
            // A subscriber that came after `show` started with this state.
            subscribers.retain(|subscriber| {
                subscriber.start >= state.index() || subscriber.batches.try_send(Arc::clone(&batch)).is_ok()
            });
        }
        drop(subscribers);
        if !Arc::ptr_eq(&self.states.borrow(), state) {
            self.states.send_replace(Arc::clone(state));
        }
    }

    /// Replaces the state by one that no batch leads to: every subscription ends as lagged.
    pub(crate) fn replace(&self, state: &Arc<State>, applied: Option<u64>) {
        self.show(state, applied);
        self.subscribers.lock().clear();
        self.publish(state, None);
    }

    /// Batches from the state that is newest now.
    pub(crate) fn subscribe(&self, capacity: usize) -> Subscription {
        let (sender, receiver) = mpsc::channel(capacity.max(1));
        let mut subscribers = self.subscribers.lock();
        let start = self.state();
        subscribers.push(Subscriber { start: start.index(), batches: sender });
        Subscription::new(start, receiver)
    }
}

#[cfg(test)]
mod tests {
    use state::{Command, Envelope};

    use super::*;

    #[tokio::test]
    async fn a_subscriber_between_show_and_publish_sees_each_change_once() {
        let publisher = Publisher::new(Arc::new(State::new()), None);
        let mut newest = State::new();
        let mut change = || {
            newest.apply(Envelope { trace: String::new(), now_ns: 1, command: Command::Noop });
            let state = Arc::new(newest.clone());
            publisher.show(&state, Some(state.index()));
            state
        };
        let mut early = publisher.subscribe(8);
        let first = change();
        let mut between = publisher.subscribe(8);
        assert_eq!(between.start().index(), 1);
        publisher.publish(&first, Some(Vec::new()));
        publisher.publish(&change(), Some(Vec::new()));
        for index in 1..=2 {
            assert_eq!(early.next().await.unwrap().state.index(), index);
        }
        assert_eq!(between.next().await.unwrap().state.index(), 2);
    }
}
