//! Lets equal blocking queries share their work: after a write one of them reads the state and encodes the answer, and
//! the others send the same bytes.
//!
//! This is not a cache. A result lasts only while its queries wait, and none is used for another caller.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::{Hash, Hasher};
use std::ops::ControlFlow;
use std::sync::{Arc, LazyLock};

use acl::Rights;
use bytes::Bytes;
use gotext::budget::{self, Stop};
use http::Method;
use parking_lot::Mutex;
use runtime::metrics::{Events, Gauge, Metrics};
use tokio::sync::OnceCell;

use app::requests::message::{Request, Response};

static WAITING: LazyLock<Gauge> =
    LazyLock::new(|| Metrics::global().gauge("nomad.http.blocking.waiting", &[]));
static ANSWERS: Events = Events::new("nomad.http.blocking.answers");

/// The queries that wait, in groups of equal ones.
#[derive(Default)]
pub(crate) struct EqualQueries(Mutex<HashMap<Arc<Key>, Group>>);

/// A query's place in its group, which it leaves on drop.
pub(crate) struct Place<'a> {
    all: &'a EqualQueries,
    key: Arc<Key>,
    latest: Arc<Mutex<Arc<Run>>>,
}

/// A run of a query that found nothing new.
#[derive(Clone, Copy)]
pub(crate) struct Unchanged {
    /// The index of the state that was read.
    pub(crate) state_index: u64,
    /// The query must run again once its tables are beyond this index.
    pub(crate) tables_index: u64,
}

/// Everything besides the state that an answer may depend on.
#[derive(PartialEq, Eq)]
struct Key {
    method: Method,
    target: String,
    body: Bytes,
    /// The accessor id and the name. Equal rights are not enough, because some routes show callers their own objects.
    caller: (String, String),
    /// A caller's rights may change between two of its requests.
    rights: Rights,
}

#[derive(Default)]
struct Group {
    queries: usize,
    latest: Arc<Mutex<Arc<Run>>>,
}

/// One run for a whole group. A lock around it would let the queries pass only one at a time.
#[derive(Default)]
struct Run {
    /// The run reads a state at least as new as this.
    state_index: u64,
    /// No response is kept if it is a stream, or if the caller who made it has left and so ended its filter.
    result: OnceCell<ControlFlow<Mutex<Option<Response>>, Unchanged>>,
}

impl EqualQueries {
    /// Adds a query that is about to wait.
    pub(crate) fn join(&self, request: &Request) -> Place<'_> {
        let key = Arc::new(Key {
            method: request.method.clone(),
            target: request.target(),
            body: request.body.clone(),
            caller: (request.caller.accessor_id().to_owned(), request.caller.name()),
            rights: request.caller.rights.clone(),
        });
        WAITING.add(1.0);
        let mut groups = self.0.lock();
        let entry = groups.entry(key);
        let key = entry.key().clone();
        let group = entry.or_default();
        group.queries += 1;
        Place { all: self, key, latest: group.latest.clone() }
    }
}

impl Place<'_> {
    /// The result of the group's latest run if that read a newer state than `last`, or else that of `query`, which must
    /// read a state with at least the index `newest`. It is told whether other queries wait for its answer.
    pub(crate) async fn run_once(
        &self,
        last: Unchanged,
        newest: u64,
        query: impl Fn(bool) -> ControlFlow<Response, Unchanged>,
    ) -> ControlFlow<Response, Unchanged> {
        let run = {
            let mut latest = self.latest.lock();
            if latest.state_index <= last.state_index {
                *latest = Arc::new(Run { state_index: newest, result: OnceCell::new() });
            }
            latest.clone()
        };
        let mut own = None;
        let for_all = async || {
            // The group holds one reference, and each of its queries one.
            query(Arc::strong_count(&self.latest) > 2).map_break(|response| {
                ANSWERS.add(1);
                Mutex::new(own.insert(response).twin().filter(|_| budget::check() != Err(Stop::Cancelled)))
            })
        };
        match run.result.get_or_init(for_all).await {
            ControlFlow::Break(shared) => own
                .or_else(|| shared.lock().as_mut()?.twin())
                .map_or_else(|| query(false), ControlFlow::Break),
            ControlFlow::Continue(unchanged) => ControlFlow::Continue(*unchanged),
        }
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        WAITING.add(-1.0);
        if let Entry::Occupied(mut group) = self.all.0.lock().entry(self.key.clone()) {
            group.get_mut().queries -= 1;
            if group.get().queries == 0 {
                group.remove();
            }
        }
    }
}

impl Hash for Key {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.target, &self.body, &self.caller).hash(hasher);
    }
}
