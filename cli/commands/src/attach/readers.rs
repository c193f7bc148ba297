//! Decides which tasks' logs are read now: in the order in which the tasks started, and not too many at once.

use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;

use api::allocations::AllocStub;
use futures::future::LocalBoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use model::TaskRunState;
use sorting::SliceOrder;

use super::log::{self, Source};
use super::run::has_ended;
use crate::console::{Console, Stream};
use crate::http::ApiClient;
use crate::output;

/// Each task takes two connections, and an agent accepts a hundred from one address unless it is told otherwise.
const TASKS_MAX: usize = 32;

pub(super) struct Readers<'a> {
    client: &'a ApiClient,
    console: Console,
    /// With one task the bytes pass as they come. Otherwise whole lines do, so that they do not mix.
    has_one_task: bool,
    verbose: bool,
    /// Every task that has started, by allocation and name.
    known: BTreeMap<(String, String), Rc<Source>>,
    /// With the time of their start, the latest first.
    unread: Vec<(i64, Rc<Source>)>,
    open: Vec<Rc<Source>>,
    reading: FuturesUnordered<LocalBoxFuture<'a, Rc<Source>>>,
}

impl<'a> Readers<'a> {
    pub(super) fn new(client: &'a ApiClient, console: Console, has_one_task: bool, verbose: bool) -> Self {
        let (known, unread, open, reading) = Default::default();
        Readers { client, console, has_one_task, verbose, known, unread, open, reading }
    }

    /// Notes the tasks that have started or ended.
    pub(super) fn update<'b>(&mut self, allocs: impl Iterator<Item = &'b AllocStub>) {
        for alloc in allocs {
            for (task, state) in alloc.task_states.iter().flatten() {
                let Some(started) = state.started_at.as_deref().and_then(api::time::parse_rfc3339) else {
                    continue;
                };
                let source = self.known.entry((alloc.id.clone(), task.clone())).or_insert_with(|| {
                    let source = Rc::new(Source::new(&alloc.id, output::id(&alloc.id, self.verbose), task));
                    self.unread.push((started, Rc::clone(&source)));
                    source
                });
                if state.events.iter().any(|event| event.details.contains_key(model::TaskEvent::OUTPUT_LOST))
                {
                    source.has_gap.set(true);
                }
                if state.state == TaskRunState::Dead || has_ended(alloc) {
                    source.ended.set(true);
                }
            }
        }
        self.unread.order_by_key(|(started, _)| std::cmp::Reverse(*started));
    }

    /// Goes on reading until `work` is done.
    pub(super) async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            tokio::select! {
                done = &mut work => return done,
                true = self.read_one() => {}
            }
        }
    }

    /// Reads all that is left.
    pub(super) async fn finish(&mut self) {
        self.known.values().for_each(|source| source.ended.set(true));
        while self.read_one().await {}
        self.known.values().for_each(|source| source.warn_of_gap(self.console));
    }

    /// Reads until one task's logs are complete. Returns false if none is left. Cancel-safe.
    async fn read_one(&mut self) -> bool {
        // What a task wrote before it ended comes before the output of those that follow it, unless its node is away.
        let goes_first = |source: &Rc<Source>| source.ended.get() && !source.stalled.get();
        while self.open.len() < TASKS_MAX && !self.open.iter().any(goes_first) {
            let Some((_, source)) = self.unread.pop() else { break };
            self.open.push(Rc::clone(&source));
            let (client, console, raw) = (self.client, self.console, self.has_one_task);
            let both = async move {
                let read = |stream| log::read(client, console, &source, stream, raw);
                futures::join!(read(Stream::Out), read(Stream::Err));
                source
            };
            self.reading.push(both.boxed_local());
        }
        let Some(done) = self.reading.next().await else { return false };
        self.open.retain(|source| !Rc::ptr_eq(source, &done));
        true
    }
}
