//! The parameters of a read. Unlike Nomad's, some may be repeated.

use std::time::Duration;

use api::query::percent_decode;
use filter::Filter;
use serde_json::Value;

use crate::ConsulResponse;

const WAIT_DEFAULT: Duration = Duration::from_secs(300);
const WAIT_MAX: Duration = Duration::from_secs(600);

#[derive(Default)]
pub struct Query {
    /// The index that the reader has seen; 0 for an answer at once.
    pub index: u64,
    pub wait: Duration,
    pub(crate) passing: bool,
    pub(crate) filter: Option<Filter>,
    pairs: Vec<(String, String)>,
}

impl Query {
    /// Parses a URL's query.
    ///
    /// # Errors
    /// Consul's answer to a bad parameter.
    pub fn parse(text: &str) -> Result<Query, ConsulResponse> {
        Query::parse_for(text, false)
    }

    /// Like [`Query::parse`]. A catalog that keeps namespaces apart also takes `ns`.
    ///
    /// # Errors
    /// Consul's answer to a bad parameter.
    pub fn parse_for(text: &str, has_namespaces: bool) -> Result<Query, ConsulResponse> {
        let pairs = text.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let pairs = pairs.map(|(name, value)| (percent_decode(name, true), percent_decode(value, true)));
        let query = Query { pairs: pairs.collect(), ..Query::default() };
        let bad = |why: &str| ConsulResponse::text(400, why);
        if query.has("stale") && query.has("consistent") {
            return Err(bad("Cannot specify ?stale with ?consistent, conflicting semantics."));
        }
        if !has_namespaces && query.namespace().is_some() {
            return Err(bad(
                "Bad request: Invalid query parameter: \"ns\" - Namespaces is a Consul Enterprise feature",
            ));
        }
        let index = query.get("index").map_or(Ok(0), str::parse).map_err(|_| bad("Invalid index"))?;
        let wait_ns = query
            .get("wait")
            .map_or(Ok(0), model::go_duration::parse)
            .map_err(|_| bad("Invalid wait time"))?;
        let wait = if wait_ns > 0 {
            Duration::from_nanos(wait_ns.unsigned_abs()).min(WAIT_MAX)
        } else {
            WAIT_DEFAULT
        };
        let passing = match query.get("passing").map(str::to_ascii_lowercase).as_deref() {
            None => query.has("passing"),
            Some(text) => gotext::strconv::parse_bool(text).map_err(|_| bad("Invalid value for ?passing"))?,
        };
        let filter = query.get("filter").map(Filter::parse).transpose().map_err(bad_filter)?;
        Ok(Query { index, wait, passing, filter, ..query })
    }

    pub(crate) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.pairs.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// True if the parameter is given, with or without a value.
    pub fn has(&self, name: &str) -> bool {
        self.all(name).next().is_some()
    }

    /// The first value that is not empty.
    pub(crate) fn get<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.all(name).find(|value| !value.is_empty())
    }

    /// The parameter `ns`.
    pub fn namespace(&self) -> Option<&str> {
        self.get("ns")
    }

    pub(crate) fn datacenter(&self) -> Option<&str> {
        self.get("dc")
    }

    /// Whether an item passes the filter.
    pub(crate) fn admits(&self, item: &Value) -> Result<bool, ConsulResponse> {
        let Some(filter) = &self.filter else { return Ok(true) };
        if let Some(unknown) = filter.fields().iter().find(|field| item.get(field).is_none()) {
            return Err(bad_filter(format!("Selector {unknown:?} is not valid")));
        }
        // In Consul, `Checks.Status == …` holds if it does for any of the checks.
        let checks = item["Checks"].as_array().filter(|_| filter.fields().contains("Checks"));
        let Some(checks) = checks else { return filter.matches(item).map_err(bad_filter) };
        let mut item = item.clone();
        for check in checks {
            item["Checks"] = check.clone();
            if filter.matches(&item).map_err(bad_filter)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The items that pass the filter.
    pub(crate) fn select(&self, items: impl Iterator<Item = Value>) -> Result<Vec<Value>, ConsulResponse> {
        items
            .filter_map(|item| self.admits(&item).map(|admitted| admitted.then_some(item)).transpose())
            .collect()
    }
}

fn bad_filter(why: impl std::fmt::Display) -> ConsulResponse {
    ConsulResponse::text(500, format!("Failed to create boolean expression evaluator: {why}"))
}
