//! The reads of intentions in Consul's three forms: by id, by their names, and as configuration entries.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::mesh::{ANY, Intention};
use model::service_registration::Health;
use serde_json::{Value, json};
use sorting::{Inserted, SliceOrder};
use state::State;

use crate::{Catalog, ConsulResponse, Encoder, Instance, Items, Query};

pub const ENTRY_KIND: &str = "service-intentions";
/// Each name of a match can repeat all intentions. Consul's own programs send one.
const MATCHED_NAMES_MAX: usize = 64;

/// The configuration entry with all intentions to one service.
#[derive(serde::Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Entry<'a> {
    create_index: u64,
    kind: &'static str,
    modify_index: Option<u64>,
    name: String,
    sources: Items<'a>,
}

/// The refusal of any other kind.
pub fn other_entry(kind: &str) -> String {
    format!("configuration entries of the kind {kind:?} are not supported, only {ENTRY_KIND}")
}

/// Whether a call is allowed, and why.
pub fn verdict(state: &State, source: &str, destination: &str) -> (bool, String) {
    let Some(found) = state.deciding_intention(source, destination) else {
        return (true, "no intention matches".to_owned());
    };
    if !found.allows && model::mesh::was(&found.meta, "allow") {
        let names = format!("{} => {}", found.source.name, found.destination.name);
        return (
            false,
            format!(
                "the allow {names} is from before Consul, and waits for `drover intention copy` or `create`"
            ),
        );
    }
    let verb = if found.allows { "allows" } else { "denies" };
    (found.allows, format!("the intention {} => {} {verb} it", found.source.name, found.destination.name))
}

/// Why no instance would take a call, if none would.
pub fn lack_of_instances(state: &State, name: &str) -> Option<String> {
    let all = state.mesh_instances(name);
    let mut instances = all.iter().filter_map(|one| Instance::of(state, one));
    if instances.any(|one| one.health() != Health::Critical) || crate::has_last_resorts(state, None, name) {
        return None;
    }
    let why = match all.len() {
        0 if state.is_mesh_gateway(name) => return Some(model::mesh::GATEWAY_TAKES_NO_CALLS.to_owned()),
        0 if state.services_everywhere(name).all(|service| service.service_name != name) => {
            "none is registered"
        }
        0 if state.has_mesh_service(name) => "none of its instances has a sidecar",
        0 => "it has no connect block",
        _ => "each fails a check or has lost its node",
    };
    Some(format!("{name} has no healthy instance in the mesh, because {why}"))
}

/// Consul's programs write a name also as `default/name`.
pub fn bare(name: &str) -> &str {
    name.trim_start_matches("default/").trim_start_matches("*/")
}

impl<'a> Catalog<'a> {
    /// `rest` follows `connect/intentions/`.
    pub(crate) fn read_intentions(
        &self,
        rest: &str,
        query: &Query,
        encoder: Encoder<'_>,
    ) -> Result<ConsulResponse, ConsulResponse> {
        let missing = |name| ConsulResponse::text(400, format!("required query parameter '{name}' not set"));
        let (state, given) = (self.state, |name| query.get(name).map(bare).ok_or_else(|| missing(name)));
        let one = |found: Option<&'a Arc<Intention>>| {
            self.ordered(found.into_iter())
                .next()
                .map(shown)
                .ok_or_else(|| ConsulResponse::text(404, "Intention not found"))
        };
        match rest {
            "" => encoder.select(query, self.ordered(state.intentions()).map(shown)),
            "exact" => encoder.write(&one(state.intention(given("source")?, given("destination")?))?),
            "check" => encoder.write(&self.check(given("source")?, given("destination")?)?),
            "match" => {
                let (by, _) = (given("by")?, given("name")?);
                let matching = |name: &str| match by {
                    "source" => Ok(self
                        .ordered(state.intentions().filter(|one| [name, ANY].contains(&&*one.source.name)))),
                    "destination" => Ok(self.ordered(
                        state.intentions_to(name).filter(|_| name != ANY).chain(state.intentions_to(ANY)),
                    )),
                    _ => Err(ConsulResponse::text(
                        400,
                        "'by' parameter must be one of 'source' or 'destination'",
                    )),
                };
                let names: BTreeSet<&str> = query.all("name").inserted();
                if names.len() > MATCHED_NAMES_MAX {
                    let why = format!("a match takes at most {MATCHED_NAMES_MAX} names");
                    return Err(ConsulResponse::text(400, why));
                }
                let mut matches = BTreeMap::new();
                for name in names {
                    matches.insert(name, Items::new(matching(bare(name))?.map(shown)));
                }
                encoder.write(&matches)
            }
            id => encoder.write(&one(state.intentions().find(|one| one.id == id))?),
        }
    }

    fn check(&self, source: &str, destination: &str) -> Result<Value, ConsulResponse> {
        let owner = |name| self.state.mesh_owner(name).unwrap_or_default();
        if !self.sees_call((source, owner(source)), (destination, owner(destination))) {
            return Err(ConsulResponse::text(
                403,
                "Permission denied: this needs read-job where one of the services runs",
            ));
        }
        let (allowed, reason) = verdict(self.state, source, destination);
        Ok(
            json!({"Allowed": allowed, "Reason": reason, "Obstacle": lack_of_instances(self.state, destination)}),
        )
    }

    pub(crate) fn intention_entries(&self) -> impl Iterator<Item = Entry<'a>> {
        let names: BTreeSet<_> = self.state.intentions().map(|one| &one.destination.name).inserted();
        names.into_iter().filter_map(|name| self.intention_entry(name).ok())
    }

    pub(crate) fn intention_entry(&self, name: &str) -> Result<Entry<'a>, ConsulResponse> {
        let all = self.ordered(self.state.intentions_to(name));
        let created = all.clone().map(|one| one.create_index).min();
        let created = created.ok_or_else(|| {
            ConsulResponse::text(404, format!("Config entry not found for {ENTRY_KIND:?} / {name:?}"))
        })?;
        let source = |one: &Intention| {
            json!({
                "Name": one.source.name, "Action": one.action(), "Precedence": one.precedence(), "Type": "consul",
                "Description": one.description,
            })
        };
        Ok(Entry {
            create_index: created,
            kind: ENTRY_KIND,
            modify_index: all.clone().map(|one| one.modify_index).max(),
            name: name.to_owned(),
            sources: Items::new(all.map(source)),
        })
    }

    /// A caller sees what may concern a service that it sees. Each side is a name and its namespace, which may be empty.
    fn sees_call(&self, source: (&str, &str), destination: (&str, &str)) -> bool {
        let sees = |(name, namespace): (&str, &str)| {
            self.own_services.as_ref().is_some_and(|own| own.contains(&name))
                || !namespace.is_empty() && (self.sees_namespace)(namespace)
        };
        let may_be_its = match &self.own_services {
            Some(own) => destination.0 == ANY && (!own.is_empty() || self.sees_any_namespace()),
            None => destination.1.is_empty(),
        };
        may_be_its || sees(source) || sees(destination)
    }

    fn sees_any_namespace(&self) -> bool {
        self.state.namespaces("").any(|namespace| (self.sees_namespace)(&namespace.name))
    }

    /// Those that the caller sees, by precedence.
    fn ordered(&self, all: impl Iterator<Item = &'a Arc<Intention>>) -> std::vec::IntoIter<&'a Intention> {
        let is_seen = |one: &&Intention| {
            self.sees_call(
                (&one.source.name, &one.source.namespace),
                (&one.destination.name, &one.destination.namespace),
            )
        };
        let mut seen = Vec::from_iter(all.map(|one| &**one).filter(is_seen));
        seen.order_by_key(|one| (Reverse(one.precedence()), &one.source.name, &one.destination.name));
        seen.into_iter()
    }
}

fn shown(one: &Intention) -> Value {
    let time = |ns: i64| jiff::Timestamp::from_nanosecond(ns.into()).unwrap_or_default().to_string();
    json!({
        "ID": one.id, "Description": one.description, "Meta": one.meta, "Action": one.action(), "Precedence": one.precedence(),
        "SourceNS": "default", "SourceName": one.source.name, "SourceType": "consul",
        "DestinationNS": "default", "DestinationName": one.destination.name,
        "SourceOwner": one.source.namespace, "DestinationOwner": one.destination.namespace,
        "CreatedAt": time(one.create_time_ns), "UpdatedAt": time(one.modify_time_ns),
        "CreateIndex": one.create_index, "ModifyIndex": one.modify_index,
    })
}
