//! Which region a registration or a plan is for. The body is only skimmed, because no token has been checked yet.

use std::fmt;

use model::job::defaults::DEFAULT_REGION;
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::http::HttpApp;
use app::message::Request;

/// The other region that has to answer. A body that cannot be read names none; the handler then says what is wrong.
pub(super) fn region(app: &HttpApp, request: &Request) -> Option<String> {
    let text = request.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&request.body);
    let body = Named::deserialize(&mut serde_json::Deserializer::from_slice(text)).unwrap_or_default();
    let (job, regions) = (body.job.unwrap_or_default(), app.regions());
    let listed = job.multiregion.and_then(|block| block.regions).unwrap_or_default();
    let listed: Vec<_> = listed.iter().filter_map(|region| region.name.as_deref()).collect();
    let is_given = |region: &&str| !region.is_empty();
    let of_request =
        body.region.as_deref().filter(is_given).or(Some(request.param("region")).filter(is_given));
    // Clients fill in `global` for a job that names no region. It is a region's name only where that is clearly meant.
    let chosen = match of_request.or(job.region.as_deref().filter(is_given)) {
        Some(DEFAULT_REGION) if listed.contains(&DEFAULT_REGION) => DEFAULT_REGION,
        Some(DEFAULT_REGION) if of_request.is_none() || !regions.knows(DEFAULT_REGION) => regions.own(),
        chosen => chosen.unwrap_or(regions.own()),
    };
    let region = listed.iter().find(|listed| **listed == chosen).or(listed.first()).unwrap_or(&chosen);
    (*region != regions.own()).then(|| (*region).to_owned())
}

/// The members of a request, a job, its block or one of its regions that lead to a region's name.
#[derive(Default)]
struct Named {
    region: Option<String>,
    name: Option<String>,
    job: Option<Box<Named>>,
    multiregion: Option<Box<Named>>,
    regions: Option<Vec<Named>>,
}

impl<'de> Deserialize<'de> for Named {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Named::default())
    }
}

/// Keys are compared without their case, as everywhere in the API.
impl<'de> Visitor<'de> for Named {
    type Value = Named;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Named, A::Error> {
        while let Some(key) = members.next_key::<String>()? {
            match key.to_ascii_lowercase().as_str() {
                "region" => self.region = members.next_value()?,
                "name" => self.name = members.next_value()?,
                "job" => self.job = members.next_value()?,
                "multiregion" => self.multiregion = members.next_value()?,
                "regions" => self.regions = members.next_value()?,
                _ => drop(members.next_value::<IgnoredAny>()?),
            }
        }
        Ok(self)
    }
}
