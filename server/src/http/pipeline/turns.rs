//! Keeps reads that compute for long off the threads that answer requests.

use std::future::poll_fn;
use std::sync::Arc;

use futures::FutureExt;
use gotext::budget::Cancel;
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument;

use crate::http::HttpApp;
use crate::http::routes::Route;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Answers a read. The handler has a turn only while it computes.
pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, route: &Route) -> Result<Response, ApiError> {
    if route.row.takes_filter() && !request.param("filter").is_empty() {
        return Box::pin(filtered(app.clone(), request.clone(), route.clone())).await;
    }
    let answering = (route.row.handler)(app, request, &route.args);
    if is_report(request, route) {
        return Box::pin(app.reports.in_turns(&request.caller.team(), answering)).await;
    }
    answering.await
}

/// True for a read that has to work through a whole job or table before it can send its first piece.
fn is_report(request: &Request, route: &Route) -> bool {
    match route.row.path {
        "/v1/job/*job/explain" | "/v1/evaluation/:eval/explain" | "/v1/search/fuzzy" => true,
        "/v1/job/*job/versions" => request.params.get("diffs").is_some(),
        _ => false,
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
