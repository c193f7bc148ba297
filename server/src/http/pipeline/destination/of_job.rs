//! Which region a registration or a plan is for. The body is only skimmed, because no token has been checked yet.

use api::query::percent_encode;
use model::job::defaults::DEFAULT_REGION;

use crate::http::HttpApp;
use crate::http::pipeline::body_names::BodyNames;
use app::requests::message::Request;

/// The other region that has to answer. A body that cannot be read names none; the handler then says what is wrong.
///
/// For a multiregion job, the query then names the region that the caller has addressed, which the job may be leaving.
pub(super) fn region(app: &HttpApp, request: &mut Request) -> Option<String> {
    let (job, regions) = (BodyNames::of(&request.body).job, app.regions());
    let listed: Vec<_> = job.regions.iter().map(String::as_str).collect();
    let is_given = |region: &&str| !region.is_empty();
    let of_request = Some(request.param("region")).filter(is_given);
    // Clients fill in `global` for a job that names no region. It is a region's name only where that is clearly meant.
    let chosen = match of_request.or(Some(job.region.as_str()).filter(is_given)) {
        Some(DEFAULT_REGION) if listed.contains(&DEFAULT_REGION) => DEFAULT_REGION,
        Some(DEFAULT_REGION) if of_request.is_none() || !regions.knows(DEFAULT_REGION) => regions.own(),
        chosen => chosen.unwrap_or(regions.own()),
    };
    let region = listed.iter().find(|listed| **listed == chosen).or(listed.first()).unwrap_or(&chosen);
    let other = (*region != regions.own()).then(|| (*region).to_owned());
    if !listed.is_empty() {
        let chosen = chosen.to_owned();
        let named = format!("region={}", percent_encode(&chosen));
        let rest = request.query.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with("region="));
        request.query = Vec::from_iter([named.as_str()].into_iter().chain(rest)).join("&");
        request.params.set("region", chosen);
    }
    other
}
