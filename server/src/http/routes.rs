//! Every URL in one table: what a method and path ask for, who can answer it, and the right that it asks for.
//!
//! A path is matched after percent-decoding. `:name` is one segment; `*name` takes slashes too, because ids of
//! jobs and paths of variables may hold them, and is told from what follows by its suffix. The first row whose
//! path fits decides, so suffixes stand before the bare noun.

#[cfg(test)]
mod contract_tests;
#[cfg(test)]
mod openapi_tests;
mod pattern;
mod table;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use futures::future::BoxFuture;
use http::Method;

use crate::app::App;
use crate::error::ApiError;
use crate::message::{Request, Response};
pub(super) use pattern::Args;

/// Who can answer a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// Only the leader.
    Write,
    /// Every server, after a read barrier unless `stale` is asked for.
    Read,
    /// The server that was asked.
    Local,
    /// The server that holds the session of the node in question.
    Session,
}

/// The method of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Get,
    /// GET, and yet it changes something.
    Act,
    /// PUT and POST mean the same everywhere.
    Put,
    Delete,
    /// Whatever the rows of the same path do not name; such a row stands last of them.
    Other,
}

/// Answers a request.
pub(super) type Handler =
    for<'a> fn(&'a Arc<App>, &'a Request, &'a Args) -> BoxFuture<'a, Result<Response, ApiError>>;

/// One line of the table.
pub(super) struct Row {
    pub(super) verb: Verb,
    pub(super) path: &'static str,
    pub(super) access: Access,
    /// Any one of these, separated by `|`; empty for everybody.
    #[expect(dead_code, reason = "the column is complete before tokens, which will ask for it, are known")]
    pub(super) rights: &'static str,
    pub(super) handler: Handler,
    /// Query parameters, request body and responses. `None` only for [`Verb::Other`].
    operation: Option<api::openapi::Operation>,
}

/// The row of a request, with what its path names.
pub(super) struct Route {
    pub(super) row: &'static Row,
    pub(super) args: Args,
}

/// Builds the OpenAPI document from the route table.
pub(super) fn openapi_document() -> serde_json::Value {
    api::openapi::document(table::all().filter_map(|row| {
        let method = match row.verb {
            Verb::Get | Verb::Act => "get",
            Verb::Put => "put",
            Verb::Delete => "delete",
            Verb::Other => return None,
        };
        Some((method, row.path, row.operation.as_ref()?))
    }))
}

impl Verb {
    fn takes(self, method: &Method) -> bool {
        match self {
            Verb::Get | Verb::Act => method == Method::GET,
            Verb::Put => method == Method::PUT || method == Method::POST,
            Verb::Delete => method == Method::DELETE,
            Verb::Other => true,
        }
    }
}

impl Row {
    /// True when answering this row may change something, whatever its method.
    pub(super) fn changes(&self) -> bool {
        self.access == Access::Write || !matches!(self.verb, Verb::Get | Verb::Other)
    }
}

impl Route {
    /// Finds the route of a request.
    pub(super) fn find(method: &Method, path: &str) -> Result<Route, ApiError> {
        let path = api::query::percent_decode(path, false);
        let mut fitting = None;
        for row in table::all() {
            // Rows of one path stand together: the first that fits fixes the path, its neighbours the method.
            if fitting.is_some_and(|path| path != row.path) {
                continue;
            }
            let Some(args) = pattern::fit(row.path, &path) else { continue };
            fitting = Some(row.path);
            if row.verb.takes(method) {
                return Ok(Route { row, args });
            }
        }
        if fitting.is_some() {
            return Err(ApiError::MethodNotAllowed);
        }
        match table::NOT_IMPLEMENTED.iter().any(|later| pattern::fit(later, &path).is_some()) {
            true => Err(ApiError::NotBuilt(path)),
            false => Err(ApiError::NoRoute),
        }
    }

    /// Calls the handler.
    pub(super) async fn answer(&self, app: &Arc<App>, request: &Request) -> Result<Response, ApiError> {
        (self.row.handler)(app, request, &self.args).await
    }
}
