//! Types of the event stream.

use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use crate::shape::shape;

shape! {
    /// One line of the stream: all events of one index. An empty object is a heartbeat.
    Batch as "EventBatch" {
        /// The events.
        "Events" events: Vec<Event> = empty,
        /// The index of the write that caused them.
        "Index" index: u64 = empty,
    }
    /// One change of the cluster's state.
    Event {
        /// Further keys that select the event in a `topic`, such as the job of an allocation.
        "FilterKeys" filter_keys: Vec<String>,
        /// The index of the write that caused the event.
        "Index" index: u64,
        /// The id of the object that changed.
        "Key" key: String,
        /// The namespace of the object, if it has one.
        "Namespace" namespace: String,
        /// The object after the change, under the name of its kind.
        "Payload" payload: Value as Payload,
        /// The kind of object, such as `Job`, `Allocation`, `Evaluation`, `Deployment` or `Node`.
        "Topic" topic: String,
        /// What happened, such as `JobRegistered`.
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
            "properties": {
                "ID": { "type": "string", "description": "The id of the purged job." },
                "Namespace": { "type": "string", "description": "The namespace that it was in." },
                "Stop": { "const": true, "description": "Always true." },
            },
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
            ("Plugin", crate::csi::Plugin::schema(registry)),
            ("Volume", crate::csi::Volume::schema(registry)),
        ];
        let one = |(noun, mut schema): (&str, Value)| {
            schema["description"] = "The object after the change.".into();
            json!({ "type": "object", "properties": { noun: schema }, "required": [noun] })
        };
        json!({ "oneOf": nouns.into_iter().map(one).collect::<Vec<_>>() })
    }
}
