//! Decides which region answers a request: the one that it names, or the authoritative one for a shared object.

mod shared_writes;

use model::job::defaults::DEFAULT_REGION;
use serde::Deserialize;

use crate::app::App;
use crate::error::ApiError;
use crate::http::routes::{Route, Verb};
use crate::message::Request;

/// A request goes to the region that it names, and from there to the authoritative one.
const CROSSINGS_MAX: u32 = 2;
/// The routes whose body may name the region.
const JOB_ROUTES: [&str; 3] = ["/v1/jobs", "/v1/job/*job", "/v1/job/*job/plan"];
/// The routes that are about the agent that is asked, whatever region a client adds to all its requests. The web
/// interface passes its pages on by itself, because only this region can open the visitor's cookie.
const OF_THIS_AGENT: [&str; 11] = [
    "/ui/*rest",
    "/v1/agent/force-leave",
    "/v1/agent/health",
    "/v1/agent/join",
    "/v1/agent/members",
    "/v1/agent/self",
    "/v1/agent/servers",
    "/v1/jobs/parse",
    "/v1/metrics",
    "/v1/openapi.json",
    "/v1/regions",
];

/// The other region that has to answer the request; `None` for this one.
pub(super) async fn of(app: &App, request: &Request, route: &Route) -> Result<Option<String>, ApiError> {
    if request.hops > 0 {
        return Ok(None);
    }
    let (asked, row) = (asked_for(app, request), route.row);
    if row.verb == Verb::Put && JOB_ROUTES.contains(&row.path) && request.crossings() == 0 {
        // A cluster that stands alone does not read the body twice.
        let may_leave = asked.is_some() || app.regions().are_several();
        return Ok(may_leave.then(|| of_job(app, request)).flatten());
    }
    if let Some(region) = asked.filter(|_| !OF_THIS_AGENT.contains(&row.path)) {
        return Ok(Some(region.to_owned()));
    }
    match app.regions().followed() {
        Some(_) if !Box::pin(shared_writes::is_one(app, request, route)).await => Ok(None),
        Some(region) if request.crossings() >= CROSSINGS_MAX => Err(ApiError::Server(format!(
            "the regions disagree on server.authoritative_region: {} has {region}, and another has {0}",
            app.regions().own()
        ))),
        followed => Ok(followed.map(str::to_owned)),
    }
}

/// The other region that the query names, unless the request has been sent on already.
pub(crate) fn asked_for<'a>(app: &App, request: &'a Request) -> Option<&'a str> {
    let is_fresh = request.hops == 0 && request.crossings() == 0;
    Some(request.param("region"))
        .filter(|region| is_fresh && !region.is_empty() && *region != app.regions().own())
}

/// Gives the job of a registration or a plan the region that the request has chosen. `in_body` is its own `Region`.
pub(crate) fn settle(app: &App, request: &Request, in_body: &str, job: &mut Option<api::job::Job>) {
    let arrived = if request.crossings() > 0 { app.regions().own() } else { "" };
    let chosen = [arrived, in_body, request.param("region")].into_iter().find(|region| !region.is_empty());
    if let (Some(job), Some(chosen)) = (job, chosen) {
        job.region = Some(chosen.to_owned());
    }
}

/// The parts of a body that name regions. Everything else is skipped without being decoded.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Named {
    #[serde(alias = "region")]
    region: Option<String>,
    #[serde(alias = "name")]
    name: Option<String>,
    #[serde(alias = "job")]
    job: Option<Box<Named>>,
    #[serde(alias = "multiregion")]
    multiregion: Option<Box<Named>>,
    #[serde(alias = "regions")]
    regions: Option<Vec<Named>>,
}

/// A body that cannot be read names no region. The handler then says what is wrong with it.
fn of_job(app: &App, request: &Request) -> Option<String> {
    let text = request.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&request.body);
    let body: Named = serde_json::from_slice(text).unwrap_or_default();
    let (job, own) = (body.job.unwrap_or_default(), app.regions().own());
    let named = [body.region.as_deref(), Some(request.param("region")), job.region.as_deref()];
    let chosen = named.into_iter().flatten().find(|region| !region.is_empty());
    let chosen = chosen.filter(|region| *region != DEFAULT_REGION).unwrap_or(own);
    let listed = job.multiregion.and_then(|block| block.regions).unwrap_or_default();
    let listed: Vec<_> = listed.iter().filter_map(|region| region.name.as_deref()).collect();
    let region = listed.iter().find(|listed| **listed == chosen).or(listed.first()).unwrap_or(&chosen);
    (*region != own).then(|| (*region).to_owned())
}
