//! An instance of a service with the fields that consul-template gives it.

use std::collections::BTreeMap;

use serde_json::Value as Json;
use sorting::Inserted;

use crate::source::Instance;
use crate::value::{MapKind, Value};

pub(super) fn consul_record(instance: &Instance) -> Value {
    let text = |text: &String| Value::text(text.as_str());
    let texts = |map: &BTreeMap<String, String>| {
        Value::map(map.iter().map(|(key, value)| (key.clone(), text(value))).inserted(), MapKind::Texts)
    };
    let address = if instance.address.is_empty() { &instance.node_address } else { &instance.address };
    let tagged = instance.tagged_addresses.iter().map(|(tag, (address, port))| {
        let fields = vec![("Address", text(address)), ("Port", Value::Int(*port))];
        (tag.clone(), Value::record("api.ServiceAddress", fields))
    });
    let weights = vec![
        ("Passing", Value::Int(instance.passing_weight)),
        ("Warning", Value::Int(instance.warning_weight)),
    ];
    Value::record(
        "*dependency.HealthService",
        vec![
            ("Node", text(&instance.node_name)),
            ("NodeID", text(&instance.node)),
            ("NodeAddress", text(&instance.node_address)),
            ("NodeDatacenter", text(&instance.datacenter)),
            ("NodeTaggedAddresses", texts(&instance.node_tagged_addresses)),
            ("NodeMeta", texts(&instance.node_meta)),
            ("ServiceMeta", texts(&instance.meta)),
            ("Address", text(address)),
            ("ServiceTaggedAddresses", Value::map(tagged.inserted(), MapKind::Any)),
            ("ID", text(&instance.id)),
            ("Name", text(&instance.name)),
            ("Tags", Value::texts(instance.tags.iter().map(String::as_str))),
            ("Checks", Value::list(instance.checks.iter().map(check).collect())),
            ("Status", text(&instance.status)),
            ("Port", Value::Int(instance.port)),
            ("Weights", Value::record("api.AgentWeights", weights)),
        ],
    )
}

fn check(check: &Json) -> Value {
    let names = ["Node", "CheckID", "Name", "Status", "Notes", "Output", "ServiceID", "ServiceName", "Type"];
    let mut fields =
        Vec::from(names.map(|name| (name, Value::text(check[name].as_str().unwrap_or_default()))));
    let tags = check["ServiceTags"].as_array().into_iter().flatten().filter_map(Json::as_str);
    fields.push(("ServiceTags", Value::texts(tags)));
    Value::record("*api.HealthCheck", fields)
}
