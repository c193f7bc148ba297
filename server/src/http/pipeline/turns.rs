//! Keeps reads that compute for long off the threads that answer requests.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use futures::FutureExt;
use gotext::budget::Cancel;
use parking_lot::RwLock;
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument;

use crate::http::HttpApp;
use crate::http::routes::Route;
use app::answer_memory::SMALL;
use app::error::ApiError;
use app::message::{Body, Request, Response};

/// A large answer that takes longer than this to build makes its route a costly one.
const QUICK: Duration = Duration::from_millis(10);
/// How long the route then stays costly.
const REMEMBERED: Duration = Duration::from_secs(10);

/// By path, until when a route's answers are built in turns. What a route costs depends on the stored objects, so it is
/// observed and not declared.
#[derive(Default)]
pub(crate) struct CostlyRoutes(RwLock<BTreeMap<&'static str, Instant>>);

/// Answers a read. The handler has a turn only while it computes.
pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, route: &Route) -> Result<Response, ApiError> {
    if route.row.takes_filter() && !request.param("filter").is_empty() {
        return Box::pin(filtered(app.clone(), request.clone(), route.clone())).await;
    }
    let (costly, path) = (&app.costly_routes.0, route.row.path);
    let mut answering = (route.row.handler)(app, request, &route.args);
    loop {
        let (mut began, mut turn) = (Instant::now(), None);
        if costly.read().get(path).is_some_and(|until| began < *until) {
            turn = Some(Box::pin(app.encoding.turn(&request.caller.team())).await);
            began = Instant::now();
        }
        let step = poll_fn(|context| {
            let mut poll = || answering.poll_unpin(context);
            Poll::Ready(if turn.is_some() { runtime::blocking::in_place(poll) } else { poll() })
        });
        if let Poll::Ready(answer) = step.await {
            let is_large =
                |answer: &Response| !matches!(&answer.body, Body::Full(body) if body.len() <= SMALL);
            // An error may be the refusal of an answer that has grown too large.
            if answer.as_ref().map_or(true, is_large) && began.elapsed() > QUICK {
                costly.write().insert(path, Instant::now() + REMEMBERED);
            }
            return answer;
        }
        drop(turn);
        futures::pending!();
    }
}

/// A filter is the caller's program. It runs in a task of its own, so that the connection notices when the caller leaves.
async fn filtered(app: Arc<HttpApp>, request: Request, route: Route) -> Result<Response, ApiError> {
    let cancel = Cancel::default();
    let _ends_the_filter = cancel.on_drop();
    let work = async move {
        let mut answering = (route.row.handler)(&app, &request, &route.args);
        let limited =
            poll_fn(|context| filter::for_one_list(Some(&cancel), || answering.poll_unpin(context)));
        app.long_work.in_turns(&request.caller.team(), limited).await
    };
    let answered = AbortOnDropHandle::new(runtime::task::spawn(work.in_current_span())).await;
    answered.map_err(|error| ApiError::Internal(error.to_string()))?
}
