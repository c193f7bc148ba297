//! Types of the event stream.

use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use crate::shape::shape;

shape! {
    /// One line of the stream: all events of one index. An empty object is a heartbeat.
    Batch { "Events" events: Vec<Event> = empty, "Index" index: u64 = empty }
    Event {
        "FilterKeys" filter_keys: Vec<String>,
        "Index" index: u64,
        "Key" key: String,
        "Namespace" namespace: String,
        "Payload" payload: Value as Payload,
        "Topic" topic: String,
        "Type" kind: String,
    }
}

/// The schema of an event's payload: the changed object, keyed by its type name.
pub struct Payload;

impl Described for Payload {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        // For a purged job, only its name is left.
        let gone = json!({
            "type": "object",
            "properties": { "ID": { "type": "string" }, "Namespace": { "type": "string" }, "Stop": { "const": true } },
            "required": ["ID", "Namespace", "Stop"],
        });
        let job = json!({ "anyOf": [crate::job::Job::schema(registry), gone] });
        let nouns = [
            ("Allocation", crate::allocations::Allocation::schema(registry)),
            ("Deployment", crate::deployments::Deployment::schema(registry)),
            ("Evaluation", crate::evaluations::Evaluation::schema(registry)),
            ("Job", job),
            ("Node", crate::nodes::Node::schema(registry)),
            ("NodePool", crate::node_pools::NodePool::schema(registry)),
            ("Service", crate::services::ServiceRegistration::schema(registry)),
        ];
        let one = |(noun, schema): (&str, Value)| json!({ "type": "object", "properties": { noun: schema }, "required": [noun] });
        json!({ "oneOf": nouns.into_iter().map(one).collect::<Vec<_>>() })
    }
}
