//! Blocking queries. A read is linearizable unless `stale` is set, and waits for data newer than `index` if given.
//!
//! Whenever an answer changes, its index rises. So the index is that of the tables which the read names, and a handler
//! gives a lower one only for an answer that follows from single rows. `tests/api/watchers.py` checks this.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use api::query::ReadOptions;
use http::{HeaderName, HeaderValue};
use model::injected_faults::{self, Bug};
use serde::Serialize;
use state::{State, Table};
use tokio::sync::watch;
use tokio::time::Instant;

use super::pieces::Document;
use super::pipeline::budget;
use super::pipeline::router::NO_LEADER_LIMIT;
use crate::equal_queries::Unchanged;
use crate::http::HttpApp;
use app::requests::answer_memory::{Account, LazyJson};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// The result of a read.
pub struct Found<T> {
    value: Result<T, ApiError>,
    /// The index of the answer's last change, if that is known more exactly than from its tables.
    index: Option<u64>,
    /// Where the next page begins.
    next_token: Option<String>,
}

impl<T> Found<T> {
    pub fn new(value: T) -> Self {
        Found::of(Ok(value))
    }

    pub(super) fn missing(text: &str) -> Self {
        Found::of(Err(ApiError::NotFound(text.to_owned())))
    }

    pub(super) fn of(value: Result<T, ApiError>) -> Self {
        Found { value, index: None, next_token: None }
    }

    pub(super) fn page(items: T, next_token: Option<String>) -> Self {
        Found { next_token, ..Found::new(items) }
    }

    /// Says that the answer has not changed since `index`, also not by a removal. Other writes then wake no watcher.
    pub(super) fn unchanged_since(self, index: u64) -> Self {
        Found { index: Some(index), ..self }
    }

    pub(super) fn and_then<U>(self, change: impl FnOnce(T) -> Result<U, ApiError>) -> Found<U> {
        Found { value: self.value.and_then(change), index: self.index, next_token: self.next_token }
    }

    pub(super) fn map<U>(self, change: impl FnOnce(T) -> U) -> Found<U> {
        self.and_then(|value| Ok(change(value)))
    }
}

impl<T: Send + Sync + 'static> Found<Vec<T>> {
    /// Converts each item of a list when its caller is ready for it.
    pub(super) fn each<U: Serialize>(
        self,
        show: impl Fn(&T) -> U + Send + Sync + 'static,
    ) -> Found<Document> {
        self.each_lazily(move |item, account| account.part(&show(item)))
    }

    /// The same for items that may be long themselves.
    pub(super) fn each_lazily(
        self,
        make: impl Fn(&T, &Account) -> Result<LazyJson, ApiError> + Send + Sync + 'static,
    ) -> Found<Document> {
        self.map(|items| Document(LazyJson::list(items, make)))
    }
}

impl Found<Document> {
    /// A query that goes on waiting does not call `make`, and so takes no memory.
    pub(super) fn later(
        make: impl Fn(&Account) -> Result<LazyJson, ApiError> + Send + Sync + 'static,
    ) -> Self {
        Found::new(Document(LazyJson::later(make)))
    }
}

/// What a query can find.
pub trait Answer {
    /// `is_shared` says that equal queries wait for the same body.
    fn respond(self, app: &Arc<HttpApp>, request: &Request, is_shared: bool) -> Result<Response, ApiError>;
}

impl<T: Serialize> Answer for T {
    fn respond(self, _: &Arc<HttpApp>, request: &Request, _: bool) -> Result<Response, ApiError> {
        Ok(request.respond(&self))
    }
}

/// Runs `query` on the newest state until its result is new enough or the wait ends. Responds with JSON and the index
/// headers. Equal requests of one caller that wait together share a run of `query`, so it must not read their headers.
pub async fn read<T: Answer>(
    app: &Arc<HttpApp>,
    request: &Request,
    tables: &[Table],
    query: impl Fn(&State, &ReadOptions) -> Found<T>,
) -> Result<Response, ApiError> {
    let options = request.params.read_options()?;
    if !options.stale && !injected_faults::is_active(Bug::ReadWithoutBarrier) {
        barrier(app).await?;
    }
    // The state and the result are dropped before waiting: thousands of queries may wait for minutes.
    let run = |must_answer: bool, is_shared: bool| {
        let state = app.state();
        let found = match budget::reserve_for_filter(&state, request) {
            Ok(_until_the_filter_has_run) => query(&state, &options),
            Err(refusal) => Found::of(Err(refusal)),
        };
        // Restored objects keep their old index, but count as changed for clients that saw the earlier state.
        // A client that got 0 would send it back, and not wait.
        let index =
            found.index.unwrap_or_else(|| state.last_index(tables)).max(state.restored_index()).max(1);
        // A missing object may still appear, but an invalid request stays invalid.
        let refused = !matches!(found.value, Ok(_) | Err(ApiError::NotFound(_)));
        if refused || options.index == 0 || index > options.index || must_answer {
            let response = answer(found.and_then(|value| value.respond(app, request, is_shared)));
            return ControlFlow::Break(indexed(app, response, index, options.stale));
        }
        // An object may be older than its tables, so wait for the tables to advance past this state.
        let tables_index = state.last_index(tables).max(options.index.min(state.index()));
        ControlFlow::Continue(Unchanged { state_index: state.index(), tables_index })
    };
    let reads_services = tables.contains(&Table::Services);
    if reads_services {
        app.backups().require_known_services()?;
        app.backups().until_services_are_current().await;
    }
    let mut unchanged = match run(options.wait_ns == 0, false) {
        ControlFlow::Break(response) => return Ok(response),
        ControlFlow::Continue(unchanged) => unchanged,
    };
    let jitter_ns = app.mint.below((options.wait_ns / 16).max(1).unsigned_abs());
    let wait = Duration::from_nanos(options.wait_ns.unsigned_abs() + jitter_ns);
    let deadline = Instant::now() + wait;
    let (place, mut leadership) = (app.equal_queries.join(request), app.leadership.clone());
    leadership.mark_unchanged();
    loop {
        tokio::select! {
            () = app.tables.changed(tables, unchanged.tables_index, deadline) => {}
            // A server that is cut off would see no change, and its caller should turn to another.
            Ok(()) = leadership.changed(), if !options.stale => {
                if app.servers().known_leader().is_none() {
                    Box::pin(barrier(app)).await?;
                }
                continue;
            }
        }
        if reads_services {
            app.backups().until_services_are_current().await;
        }
        let newest = app.state().index();
        let step = match Instant::now() < deadline {
            true => place.run_once(unchanged, newest, |is_shared| run(false, is_shared)).await,
            // An equal query may have come later, and must wait on.
            false => run(true, false),
        };
        match step {
            ControlFlow::Break(response) => return Ok(response),
            ControlFlow::Continue(still) => unchanged = still,
        }
    }
}

/// Waits until this server has applied every acknowledged write. Retries for a while if there is no leader.
/// A follower that is far behind returns [`ApiError::NotLeader`], on which the router passes the read to the leader.
pub(super) async fn barrier(app: &HttpApp) -> Result<(), ApiError> {
    let deadline = Instant::now() + NO_LEADER_LIMIT;
    loop {
        match app.catch_up().await {
            Ok(_) => return Ok(()),
            Err(error) => {
                let error = ApiError::from(error);
                if error != ApiError::NoLeader || Instant::now() >= deadline {
                    return Err(error);
                }
                tokio::time::sleep(Duration::from_millis(25)).await;
            }
        }
    }
}

/// Ends once this server has known no leader for as long as a request waits for one. A server that is cut off sees no
/// change, so a stream of changes ends then, and its caller turns to another server.
pub(super) async fn leaderless(mut leadership: watch::Receiver<raft::Leadership>) {
    while leadership.wait_for(|now| now.leader.is_none()).await.is_ok() {
        let elected = leadership.wait_for(|now| now.leader.is_some());
        if !matches!(tokio::time::timeout(NO_LEADER_LIMIT, elected).await, Ok(Ok(_))) {
            return;
        }
    }
}

fn answer(found: Found<Response>) -> Response {
    let mut response = found.value.unwrap_or_else(ApiError::into_response);
    if let Some(token) = found.next_token {
        response = response.with_header("x-nomad-nexttoken", token);
    }
    response
}

/// Adds the headers of a read: the index, whether a leader is known, and the milliseconds since the last leader
/// contact. That time is 0 after a read barrier.
pub(super) fn indexed(app: &HttpApp, mut response: Response, index: u64, stale: bool) -> Response {
    let known_leader = if app.leadership.borrow().leader.is_some() { "true" } else { "false" };
    let last_contact = match stale {
        true => HeaderValue::from(app.raft.last_contact().as_millis() as u64),
        false => HeaderValue::from_static("0"),
    };
    let headers = &mut response.headers;
    headers.insert(const { HeaderName::from_static("x-nomad-index") }, index.into());
    headers.insert(
        const { HeaderName::from_static("x-nomad-knownleader") },
        HeaderValue::from_static(known_leader),
    );
    headers.insert(const { HeaderName::from_static("x-nomad-lastcontact") }, last_contact);
    response
}
