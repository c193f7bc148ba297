//! `/v1/client/fs/…`: lists, describes, reads and streams an allocation's files. The caller authorizes requests.

pub(crate) mod content_type;
mod mode;
mod read;
mod tree;

use std::sync::Arc;

use model::AllocId;
use proto::fs_request::{FsError, FsRequest};
use serde_json::Value;

use crate::alloc::registry::Listing;
use crate::api::http::HttpAnswer;
use crate::api::http::query::Query;
use crate::api::http::responder::Responder;
use crate::api::logs;
use tree::Tree;

/// Handles a file request. Errors carry a status, which the HTTP layer may change for `cat` and `readat`.
pub(crate) async fn answer(responder: &Arc<Responder>, what: &str, alloc: &str, query: &Query) -> HttpAnswer {
    let answered = match FsRequest::read(what, alloc, |name| query.get(name)) {
        Ok(request) => carry_out(responder, alloc, request).await,
        Err(error) => Err(error),
    };
    answered.unwrap_or_else(|error| HttpAnswer::text(error.status, error.text))
}

/// The allocation that a request names, if it is here.
pub(crate) fn find(responder: &Responder, alloc: &str) -> Result<Arc<Listing>, FsError> {
    let unknown = || FsError::new(404, format!("Unknown allocation {alloc:?}"));
    let id = alloc.parse::<AllocId>().map_err(|_| unknown())?;
    responder.registry.get(id).ok_or_else(unknown)
}

async fn carry_out(
    responder: &Arc<Responder>,
    alloc: &str,
    request: FsRequest,
) -> Result<HttpAnswer, FsError> {
    let listing = find(responder, alloc)?;
    let follows =
        matches!(request, FsRequest::Stream { follow: true, .. } | FsRequest::Logs { follow: true, .. });
    let answer = match request {
        FsRequest::List { path } => {
            let tree = Tree::of(&listing);
            let names = blocking(move || tree.list(&path)).await?;
            Ok(HttpAnswer::json(&Value::Array(names.iter().map(tree::Entry::json).collect())))
        }
        FsRequest::Stat { path } => {
            let tree = Tree::of(&listing);
            let entry = blocking(move || tree.stat(&path)).await?;
            Ok(HttpAnswer::json(&entry.json()))
        }
        FsRequest::Cat { path } => read::plain(&listing, path, 0, 0).await,
        FsRequest::ReadAt { path, offset, limit } => read::plain(&listing, path, offset, limit).await,
        FsRequest::Stream { path, offset, from_end, follow } => {
            read::frames(responder, &listing, path, offset, from_end, follow).await
        }
        FsRequest::Logs { task, kind, follow, plain, offset, from_end } => {
            let wanted = logs::LogRequest { task, kind, follow, plain, offset, from_end };
            let log = logs::Log::open(listing, wanted)?;
            Ok(HttpAnswer::stream(!plain, log.follow(responder)))
        }
    }?;
    Ok(if follows || answer.is_whole() { answer } else { answer.whole_if_short().await })
}

/// Runs file I/O on a blocking thread.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, FsError> + Send + 'static,
) -> Result<T, FsError> {
    let done = runtime::task::spawn_blocking(work).await;
    done.unwrap_or_else(|error| Err(FsError::new(500, error.to_string())))
}
