//! Decides which region answers a request: the one that it names, or the authoritative one for a shared object.

mod of_job;
mod shared_writes;

use std::sync::Arc;
use std::time::Duration;

use model::job::defaults::DEFAULT_REGION;
use tokio::time::Instant;

use super::address;
use crate::http::HttpApp;
use crate::http::routes::Route;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// A request goes to the region that it names, and from there to the authoritative one.
const CROSSINGS_MAX: u32 = 2;
/// The routes that are about the agent that is asked, whatever region a client adds to all its requests. The web
/// interface passes its pages on by itself, because only this region can open the visitor's cookie.
const OF_THIS_AGENT: [&str; 12] = [
    "/ui/*rest",
    "/v1/agent/force-leave",
    "/v1/agent/health",
    "/v1/agent/join",
    "/v1/agent/members",
    "/v1/agent/reload",
    "/v1/agent/self",
    "/v1/agent/servers",
    "/v1/jobs/parse",
    "/v1/metrics",
    "/v1/openapi.json",
    "/v1/regions",
];

/// How long the answer to a shared write waits for this region's copy. None comes if the write has changed nothing.
const COPY_WAIT: Duration = Duration::from_secs(1);

/// Another region that has to answer a request.
pub(super) struct Destination {
    region: String,
    /// The request writes an object that this region copies from there.
    is_copied_back: bool,
}

impl Destination {
    /// A caller that has written a shared object uses it here at once, as Terraform does with a new namespace.
    pub(super) async fn ask(
        self,
        app: &Arc<HttpApp>,
        request: &Request,
        route: &Route,
    ) -> Result<Response, ApiError> {
        let before = app.state().index();
        let answer =
            app.regions().forward_to_region(&self.region, request, route.row.changes(), None).await?;
        if self.is_copied_back && answer.status.is_success() && answer.headers.contains_key("x-nomad-index") {
            app.tables.changed(&state::shared::TABLES, before, Instant::now() + COPY_WAIT).await;
        }
        Ok(answer)
    }
}

/// `None` if this region answers the request.
pub(super) async fn of(
    app: &HttpApp,
    request: &mut Request,
    route: &Route,
) -> Result<Option<Destination>, ApiError> {
    let named = |region| Destination { region, is_copied_back: false };
    if request.hops > 0 {
        return Ok(None);
    }
    let (asked, row) = (asked_for(app, request), route.row);
    if address::carries_a_job(row) && request.crossings() == 0 {
        // A cluster that stands alone does not read the body twice.
        let may_leave = asked.is_some() || app.regions().are_several();
        return Ok(may_leave.then(|| of_job::region(app, request)).flatten().map(named));
    }
    if let Some(region) = asked.filter(|_| !OF_THIS_AGENT.contains(&row.path)) {
        return Ok(Some(named(region.to_owned())));
    }
    match app.regions().followed() {
        Some(_) if !Box::pin(shared_writes::is_one(app, request, route)).await => Ok(None),
        Some(region) if request.crossings() >= CROSSINGS_MAX => Err(ApiError::Internal(format!(
            "the regions disagree on server.authoritative_region: {} has {region}, and another has {0}",
            app.regions().own()
        ))),
        followed => {
            Ok(followed.map(|region| Destination { region: region.to_owned(), is_copied_back: true }))
        }
    }
}

/// The other region that the request names, unless the request has been sent on already.
pub(crate) fn asked_for<'a>(app: &HttpApp, request: &'a Request) -> Option<&'a str> {
    let (asked, is_fresh) = (request.param("region"), request.hops == 0 && request.crossings() == 0);
    let is_here = asked.is_empty() || asked == app.regions().own() || is_default_of_node_call(app, request);
    (is_fresh && !is_here).then_some(asked)
}

/// Nomad's client library says `global` in its calls to a node whenever its user has named no region.
fn is_default_of_node_call(app: &HttpApp, request: &Request) -> bool {
    if request.param("region") != DEFAULT_REGION || !request.path.starts_with("/v1/client/") {
        return false;
    }
    let state = app.state();
    let has_alloc =
        request.path.split('/').any(|part| part.parse().is_ok_and(|id| state.alloc(id).is_some()));
    let has_node = request.param("node_id").parse().is_ok_and(|id| state.node(id).is_some());
    has_alloc || has_node || !app.regions().is_alive(DEFAULT_REGION)
}

/// Gives the job of a registration or a plan the region that the request has chosen.
pub(crate) fn settle(app: &HttpApp, request: &Request, job: &mut Option<api::job::Job>) {
    let arrived = if request.crossings() > 0 { app.regions().own() } else { "" };
    let chosen = [arrived, request.param("region")].into_iter().find(|region| !region.is_empty());
    if let (Some(job), Some(chosen)) = (job, chosen) {
        job.region = Some(chosen.to_owned());
    }
}
