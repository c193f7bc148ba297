//! Services, by the names and with the fields that templates know from Nomad and from Consul.

use std::collections::BTreeMap;

use gotext::budget;
use sha2::{Digest, Sha256};
use sorting::{Inserted, SliceOrder};

use super::Kind::{Any, List as AList, Text};
use super::consul_record::consul_record;
use super::dependency::received;
use super::{Function, Outcome, RenderContext, function, items, string, variadic, whole};
use crate::source::{Instance, Query};
use crate::value::{MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    variadic("nomadService", &[Any], Any, nomad_service),
    variadic("nomadServices", &[], Any, |_, context| {
        services(context.service_names(), context, "nomad.services", "*dependency.NomadServicesSnippet")
    }),
    variadic("service", &[Text], Text, |given, context| service(given, context, false)),
    variadic("connect", &[Text], Text, |given, context| service(given, context, true)),
    variadic("services", &[], Any, |given, context| {
        let written = string(given, 0);
        let found = match context.backends().consul {
            true => context.consul_services(written.split_once('@').unwrap_or_default().1)?,
            false => context.service_names(),
        };
        services(found, context, "catalog.services", "*dependency.CatalogSnippet")
    }),
    function("byTag", &[AList], |given, _| Ok(grouped(&given[0], |instance| list_of(instance, "Tags")))),
    function("byPort", &[AList], |given, _| Ok(grouped(&given[0], |instance| list_of(instance, "Port")))),
    function("byMeta", &[Text, AList], |given, _| {
        let names = string(given, 0);
        Ok(grouped(&given[1], |instance| vec![by_meta(instance, &names)]))
    }),
    function("byKey", &[AList], by_key),
];

/// Names of services with the tags of their instances; `None` while there is no answer.
type Names = Option<BTreeMap<String, Vec<String>>>;

impl RenderContext<'_> {
    fn service_names(&mut self) -> Names {
        self.ask(Query::Services { namespace: self.namespace.to_owned() })?;
        received(self.source?.services(self.namespace)?)
    }

    fn instances(&mut self, name: &str) -> Option<Vec<Instance>> {
        let namespace = self.namespace.to_owned();
        self.ask(Query::Service { namespace: namespace.clone(), name: name.to_owned() })?;
        received(self.source?.service(&namespace, name)?)
    }
}

/// `nomadService "tag.name"`, or `nomadService 2 "key" "name"` for a stable choice of two instances.
fn nomad_service(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let (count, key, at) = match given.len() {
        1 => (None, String::new(), 0),
        3 => (Some(whole(given, 0)), string(given, 1), 2),
        other => return Err(format!("nomadService takes 1 or 3 arguments, got {other}")),
    };
    let written = string(given, at);
    let (query, region) = written.split_once('@').unwrap_or((&written, ""));
    let (tag, name) = tag_and_name(query);
    if name.is_empty() || name.contains(char::is_whitespace) {
        return Err(format!("nomad.service: invalid format: {}", gotext::quote(&written)));
    }
    context.own_region(region)?;
    let found = context.instances(name);
    if found.is_none() {
        context.miss(format!("nomad.service({query})"));
    }
    let mut instances = found.unwrap_or_default();
    instances.retain(|instance| has_tag(instance, tag));
    if let Some(count) = count {
        budget::steps(instances.len() * (5 + key.len() / 16))?;
        // Rendezvous hashing: each key has its own order, which is stable when instances come and go.
        instances.order_by_cached_key(|instance| Sha256::digest(format!("{key}\0{}", instance.id)).to_vec());
        instances.truncate(usize::try_from(count).unwrap_or(0));
    }
    Ok(Value::list(instances.iter().map(nomad_record).collect()))
}

/// Reads `tag.name`. Only the tag may have dots.
fn tag_and_name(query: &str) -> (Option<&str>, &str) {
    query.rsplit_once('.').map_or((None, query), |(tag, name)| (Some(tag), name))
}

fn has_tag(instance: &Instance, tag: Option<&str>) -> bool {
    tag.is_none_or(|tag| instance.tags.iter().any(|candidate| candidate == tag))
}

fn nomad_record(instance: &Instance) -> Value {
    let text = |text: &String| Value::text(text.as_str());
    Value::record(
        "*dependency.NomadService",
        vec![
            ("ID", text(&instance.id)),
            ("Name", text(&instance.name)),
            ("Node", text(&instance.node)),
            ("Address", text(&instance.address)),
            ("Port", Value::Int(instance.port)),
            ("Datacenter", text(&instance.datacenter)),
            ("Tags", Value::texts(instance.tags.iter().map(String::as_str))),
            ("JobID", text(&instance.job)),
            ("AllocID", text(&instance.alloc)),
        ],
    )
}

/// `service "tag.name@datacenter|status,…"` as of Consul; without a status, healthy instances.
fn service(given: &[Value], context: &mut RenderContext<'_>, in_mesh: bool) -> Outcome {
    let written = string(given, 0);
    let (query, statuses) = match (written.split_once('|'), given.get(1)) {
        (Some((query, statuses)), _) => (query, statuses.to_owned()),
        (None, Some(_)) => (written.as_str(), string(given, 1)),
        (None, None) => (written.as_str(), "passing".to_owned()),
    };
    let query = query.split('~').next().unwrap_or_default();
    let (query, datacenter) = query.split_once('@').unwrap_or((query, ""));
    let (tag, name) = tag_and_name(query);
    if name.is_empty() || name.contains(char::is_whitespace) {
        return Err(format!("health.service: invalid format: {}", gotext::quote(&written)));
    }
    let statuses: Vec<&str> = statuses.split(',').map(str::trim).collect();
    if let Some(unknown) = statuses
        .iter()
        .find(|status| !["any", "passing", "warning", "critical", "maintenance"].contains(status))
    {
        return Err(format!(
            "health.service: invalid filter: {} in {}",
            gotext::quote(unknown),
            gotext::quote(&written)
        ));
    }
    let found = match context.backends().consul {
        _ if in_mesh => context.mesh_instances(name)?,
        true => context.consul_instances(&format!("{name}@{datacenter}"))?,
        false => context.instances(name),
    };
    if found.is_none() && !in_mesh {
        let tag = tag.map(|tag| format!("{tag}.")).unwrap_or_default();
        context.miss(format!("health.service({tag}{name}|{})", statuses.join(",")));
    }
    budget::steps(found.as_ref().map_or(0, Vec::len) * statuses.len() / 8)?;
    let wanted = |instance: &&Instance| {
        (datacenter.is_empty() || instance.datacenter == datacenter)
            && has_tag(instance, tag)
            && (statuses.contains(&"any") || statuses.contains(&instance.status.as_str()))
    };
    Ok(Value::list(found.unwrap_or_default().iter().filter(wanted).map(consul_record).collect()))
}

fn services(found: Names, context: &mut RenderContext<'_>, query: &str, of: &'static str) -> Outcome {
    if found.is_none() {
        context.miss(query.to_owned());
    }
    let listed = found.unwrap_or_default().into_iter();
    let record = |(name, tags): (String, Vec<String>)| {
        Value::record(of, vec![("Name", Value::text(name)), ("Tags", Value::texts(tags))])
    };
    Ok(Value::list(listed.map(record).collect()))
}

/// Groups list items under each of their names.
fn grouped(list: &Value, names: impl Fn(&Value) -> Vec<String>) -> Value {
    let mut groups: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for item in items(list).iter().take_while(|_| budget::steps(1).is_ok()) {
        for name in names(item) {
            groups.entry(name).or_default().push(item.clone());
        }
    }
    Value::map(groups.into_iter().map(|(name, items)| (name, Value::list(items))).inserted(), MapKind::Any)
}

fn list_of(instance: &Value, field: &str) -> Vec<String> {
    let Value::Record(record) = instance else { return Vec::new() };
    let shown = |value: &Value| crate::format::shown(value).unwrap_or_default();
    match record.get(field) {
        Some(Value::List(list)) => list.items.iter().map(shown).collect(),
        Some(value) => vec![shown(&value)],
        None => Vec::new(),
    }
}

/// The values of the named metadata, joined as consul-template does.
fn by_meta(instance: &Value, names: &str) -> String {
    let Value::Record(record) = instance else { return String::new() };
    let Some(Value::Map(meta)) = record.get("ServiceMeta") else { return String::new() };
    let value = |name: &str| {
        let (name, number) = name.split_once('|').map_or((name, false), |(name, kind)| (name, kind == "int"));
        let value = meta.get(name).and_then(|value| value.as_text()).map(|text| budget::copy(&text.chars()));
        let value = value.unwrap_or_default();
        if number { format!("{value:0>5}") } else { value }
    };
    names
        .split(',')
        .take_while(|name| budget::bytes(32 + name.len()).is_ok())
        .map(|name| value(name.trim()))
        .collect::<Vec<_>>()
        .join("_")
}

/// Pairs of `tree` by the first part of their key, then by the rest.
fn by_key(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut groups: BTreeMap<String, BTreeMap<String, Value>> = BTreeMap::new();
    for item in items(&given[0]) {
        let Value::Record(pair) = item else { continue };
        let key = pair.get("Key").and_then(|key| key.as_text()).map(|key| budget::copy(&key.chars()));
        if let Some((first, rest)) = key.as_deref().and_then(|key| key.split_once('/')) {
            groups.entry(first.to_owned()).or_default().insert(rest.to_owned(), item.clone());
        }
    }
    let inner = groups.into_iter().map(|(name, pairs)| (name, Value::map(pairs, MapKind::Any)));
    Ok(Value::map(inner.inserted(), MapKind::Any))
}
