//! Route matching, and the types of the route table in `table`.
//!
//! Paths are matched after percent-decoding. `:name` matches one segment. `*name` also matches slashes, which job ids
//! and variable paths may contain, and ends where the pattern's suffix begins. The first matching path wins, so
//! `/v1/job/*job/summary` must precede `/v1/job/*job`.

mod document;
pub mod pattern;
pub mod table;

use std::sync::Arc;

use futures::future::BoxFuture;
use http::Method;

use crate::http::HttpApp;
use crate::http::pipeline::turns;
use app::access::Rule;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
pub use document::openapi_document;
pub use pattern::Args;

/// Which server can answer a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// Only the leader.
    Write,
    /// Any server, after a read barrier unless `stale` is set.
    Read,
    /// Any server, from what it knows without a read barrier.
    Any,
    /// Only the server that received the request, because the answer is about that server.
    Local,
    /// The server that holds the session of the node in question.
    Session,
}

/// The method of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verb {
    Get,
    /// A GET with side effects.
    Act,
    /// PUT and POST mean the same everywhere.
    Put,
    Delete,
    /// Any method without its own row. Must be the last row of its path.
    Other,
}

pub(super) type Handler =
    for<'a> fn(&'a Arc<HttpApp>, &'a Request, &'a Args) -> BoxFuture<'a, Result<Response, ApiError>>;

/// One route: a method and path with everything needed to serve and document it.
pub struct Row {
    pub verb: Verb,
    pub path: &'static str,
    pub(super) access: Access,
    /// Who may ask while ACLs are on.
    pub(super) rule: Rule,
    pub(super) handler: Handler,
    /// What the reference says about the route; `rows!` explains the form.
    comment: &'static str,
    /// Query parameters, request body and responses. `None` only for [`Verb::Other`].
    operation: Option<api::openapi::Operation>,
}

/// A matched row and its path parameters.
#[derive(Clone)]
pub struct Route {
    pub row: &'static Row,
    pub args: Args,
}

/// The name and value of the first parameter in a request's path, such as `job` and its id.
pub(crate) fn path_parameter(request: &Request) -> Option<(&'static str, String)> {
    let route = Route::find(&request.method, &request.path).ok()?;
    let name = route.row.path.split('/').find_map(|segment| segment.strip_prefix([':', '*']))?;
    Some((name, route.args.get(name).to_owned()))
}

/// True if the request changes the replicated state when it succeeds. The start of an OIDC login is open to all.
pub(crate) fn is_write(request: &Request) -> bool {
    Route::find(&request.method, &request.path).is_ok_and(|Route { row, .. }| {
        row.access == Access::Write
            && matches!(row.verb, Verb::Put | Verb::Delete)
            && row.path != "/v1/acl/oidc/auth-url"
    })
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
    pub fn refuses_with_500(&self) -> bool {
        table::status_500::ROWS.iter().any(|(path, verbs)| *path == self.path && verbs.contains(&self.verb))
    }

    /// True if the answer may be refused for lack of memory: the request has changed nothing, and saves no backup or disk.
    pub(super) fn may_be_put_off(&self) -> bool {
        let reads = self.verb == Verb::Get
            || matches!(self.access, Access::Read | Access::Any)
            || self.path.ends_with("/plan");
        reads && !self.path.ends_with("/snapshot")
    }

    /// For a read. The others ignore the parameter, and may take a turn of their own.
    pub(super) fn takes_filter(&self) -> bool {
        self.verb == Verb::Get || self.path == "/v1/jobs/statuses"
    }

    /// True if the route may have side effects, whatever its method.
    pub(super) fn changes(&self) -> bool {
        self.access == Access::Write || !matches!(self.verb, Verb::Get | Verb::Other)
    }
}

impl Route {
    pub fn find(method: &Method, path: &str) -> Result<Route, ApiError> {
        // Once decoded, the request to deregister `a/delete` would be the one that deletes the data of `a`.
        if path.starts_with("/v1/volume/") && ["%2F", "%2f"].iter().any(|slash| path.contains(slash)) {
            return Err(ApiError::BadRequest("the id of a volume cannot contain a slash".to_owned()));
        }
        // An escaped slash belongs to a job's id, also before a word such as `summary`.
        let escaped = path.starts_with("/v1/job/").then_some(path);
        let path = api::query::percent_decode(path, false);
        let fit = |pattern| match escaped {
            Some(escaped) => pattern::fit(pattern, escaped).map(Args::decoded),
            None => pattern::fit(pattern, &path),
        };
        let mut fitting = None;
        for row in table::all() {
            // The first matching row fixes the path. Only rows with that path are then tried for the method.
            if fitting.is_some_and(|path| path != row.path) {
                continue;
            }
            let Some(args) = fit(row.path) else { continue };
            fitting = Some(row.path);
            if row.verb.takes(method) {
                return Ok(Route { row, args });
            }
        }
        if fitting.is_some() {
            return Err(ApiError::MethodNotAllowed);
        }
        match table::NOT_IMPLEMENTED.iter().any(|(later, _)| pattern::fit(later, &path).is_some()) {
            true => Err(ApiError::NotImplemented(path)),
            false => Err(ApiError::NoRoute),
        }
    }

    /// Finds the route while ACLs are on.
    pub(super) fn with_acls(method: &Method, path: &str) -> Result<Route, ApiError> {
        if table::with_acls::WRONG_METHODS.contains(&(method.as_str(), path)) {
            return Err(ApiError::MethodNotAllowed);
        }
        if table::with_acls::PREFIXES.iter().any(|prefix| path.starts_with(prefix)) {
            let mut rows = table::with_acls::ROWS.iter().filter(|row| row.verb.takes(method));
            if let Some(route) = rows.find_map(|row| Some(Route { row, args: pattern::fit(row.path, path)? }))
            {
                return Ok(route);
            }
        }
        Route::find(method, path)
    }

    /// Finds the route while ACLs are off. Nearly every path under `/v1/acl` then leads to the row that says so.
    pub(super) fn without_acls(method: &Method, path: &str) -> Result<Route, ApiError> {
        const ACL: &str = "/v1/acl/";
        let needs_acls =
            |path: &str| path.strip_prefix(ACL).is_some_and(|rest| !rest.starts_with("identity/"));
        let found = Route::find(method, path);
        let disabled = match &found {
            Ok(route) => needs_acls(route.row.path) && !route.row.path.ends_with("/self"),
            Err(_) => needs_acls(&api::query::percent_decode(path, false)),
        };
        if disabled { Route::find(method, ACL) } else { found }
    }

    /// Calls the handler, and shows of its error what the caller may read.
    pub(super) async fn answer(&self, app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
        let answer = match self.row.access {
            Access::Read => turns::read(app, request, self).await,
            _ => (self.row.handler)(app, request, &self.args).await,
        };
        let answer = answer.map_err(|error| error.read_by(&request.caller));
        answer.map_err(|error| if self.row.refuses_with_500() { error } else { error.into_mistake() })
    }
}
