//! Types of the event stream.

use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use crate::shape::shape;

/// A stream has this header if the server no longer holds all events from the `index` that was asked for.
pub const GAP_HEADER: &str = "x-drover-events-lost";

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
        let nouns = [
            ("Allocation", crate::allocations::Allocation::schema(registry)),
            ("Attention", crate::attention::Attention::schema(registry)),
            ("Deployment", crate::deployments::Deployment::schema(registry)),
            ("Evaluation", crate::evaluations::Evaluation::schema(registry)),
            ("Job", crate::job::Job::schema(registry)),
            ("Metadata", crate::variables::VariableDecrypted::schema(registry)),
            ("Node", crate::nodes::Node::schema(registry)),
            ("NodePool", crate::node_pools::NodePool::schema(registry)),
            ("Service", crate::services::ServiceRegistration::schema(registry)),
            ("Plugin", crate::csi::Plugin::schema(registry)),
            (
                "Volume",
                json!({ "anyOf": [crate::csi::Volume::schema(registry), model::node::DynamicVolume::schema(registry)] }),
            ),
        ];
        let one = |(noun, mut schema): (&str, Value)| {
            schema["description"] =
                "The object after the change, or its last value if it was removed.".into();
            let deleted = json!({ "type": "boolean", "description": "True if the object was removed." });
            json!({ "type": "object", "properties": { noun: schema, "Deleted": deleted }, "required": [noun] })
        };
        json!({ "oneOf": nouns.into_iter().map(one).collect::<Vec<_>>() })
    }
}
