//! Reads services and keys from the answers of a real Consul. `None` always means that there is no answer yet.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, from_value};
use sorting::{Inserted, SliceOrder};

use super::RenderContext;
use crate::remote::{ConsulRead, Remote};
use crate::source::Instance;

type Read<T> = Result<Option<T>, String>;

impl RenderContext<'_> {
    /// `written` is a name, with `@datacenter` or without.
    fn read_consul(&mut self, route: &'static str, written: &str, recurse: bool) -> Read<Value> {
        let (name, datacenter) = written.split_once('@').unwrap_or((written, ""));
        let (name, datacenter) = (name.trim_start_matches('/').to_owned(), datacenter.to_owned());
        self.fetch(Remote::Consul(ConsulRead { route, name, datacenter, recurse, ..ConsulRead::default() }))
    }

    pub(super) fn consul_instances(&mut self, written: &str) -> Read<Vec<Instance>> {
        Ok(self
            .read_consul("health/service/", written, false)?
            .map(|answer| items(&answer).map(instance).collect()))
    }

    pub(super) fn consul_services(&mut self, datacenter: &str) -> Read<BTreeMap<String, Vec<String>>> {
        let answer = self.read_consul("catalog/services", &format!("@{datacenter}"), false)?;
        Ok(answer.map(|names| {
            names
                .as_object()
                .into_iter()
                .flatten()
                .map(|(name, listed)| (name.clone(), tags(listed)))
                .inserted()
        }))
    }

    /// One key with its value, or all that begin with `written`.
    pub(super) fn consul_keys(&mut self, written: &str, recurse: bool) -> Read<Vec<(String, String)>> {
        let Some(answer) = self.read_consul("kv/", written, recurse)? else { return Ok(None) };
        let decoded =
            |value| String::from_utf8_lossy(&STANDARD.decode(text(value)).unwrap_or_default()).into_owned();
        let pairs: Vec<_> =
            items(&answer).map(|entry| (text(&entry["Key"]), decoded(&entry["Value"]))).collect();
        pairs.iter().for_each(|(_, value)| self.hide(value));
        Ok(Some(pairs))
    }
}

pub(super) fn instance(entry: &Value) -> Instance {
    let (node, service) = (&entry["Node"], &entry["Service"]);
    let worst = ["critical", "warning"]
        .into_iter()
        .find(|state| items(&entry["Checks"]).any(|check| check["Status"] == *state));
    let tagged = service["TaggedAddresses"].as_object().into_iter().flatten();
    let address = |given: &Value| (text(&given["Address"]), given["Port"].as_i64().unwrap_or(0));
    Instance {
        id: text(&service["ID"]),
        name: text(&service["Service"]),
        node: text(&node["ID"]),
        node_name: text(&node["Node"]),
        node_address: text(&node["Address"]),
        datacenter: text(&node["Datacenter"]),
        address: text(&service["Address"]),
        port: service["Port"].as_i64().unwrap_or(0),
        tags: tags(&service["Tags"]),
        meta: from_value(service["Meta"].clone()).unwrap_or_default(),
        status: worst.unwrap_or("passing").to_owned(),
        passing_weight: service["Weights"]["Passing"].as_i64().unwrap_or(1),
        warning_weight: service["Weights"]["Warning"].as_i64().unwrap_or(1),
        tagged_addresses: tagged.map(|(tag, given)| (tag.clone(), address(given))).inserted(),
        node_meta: from_value(node["Meta"].clone()).unwrap_or_default(),
        node_tagged_addresses: from_value(node["TaggedAddresses"].clone()).unwrap_or_default(),
        checks: items(&entry["Checks"]).cloned().collect(),
        ..Instance::default()
    }
}

/// Sorted, because Consul's order varies and would change rendered files.
pub(super) fn tags(list: &Value) -> Vec<String> {
    let mut tags: Vec<String> = items(list).map(text).collect();
    tags.order();
    tags
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
