//! Types of the `whatif` API, a Drover extension that simulates changes to nodes or jobs.

use model::openapi_schema::{Described, SchemaRegistry};
use serde::Deserialize;
use serde_json::Value;

use crate::evaluations::Metric;
use crate::job::Job;
use crate::shape::shape;

/// The changes to simulate. At least one is required.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase", deny_unknown_fields)]
pub struct WhatIfRequest {
    /// Id or id prefix of a node to drain.
    pub drain: String,
    /// Id or id prefix of a node to mark as down.
    pub lost_node: String,
    /// Nodes to add.
    pub new_node: Option<NewNode>,
    /// A job to register.
    pub job: Option<Job>,
}

/// Copies of an existing node.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub struct NewNode {
    /// Id or id prefix of the node to copy.
    pub like: String,
    /// Defaults to 1.
    #[serde(default)]
    pub count: Option<u32>,
}

shape! {
    /// The result of a simulation.
    WhatIf {
        "Evaluations" evaluations: u64,
        "Index" index: u64,
        "Moves" moves: Vec<Move>,
        "Unplaced" unplaced: Vec<Unplaced>,
    }
    /// An allocation that would stop, start or move to another node.
    Move {
        "AllocID" alloc_id: String,
        "From" from: String,
        "Group" group: String,
        "JobID" job_id: String,
        "Name" name: String,
        "Namespace" namespace: String,
        "To" to: String,
        "Why" why: String,
    }
    /// Allocations of a group that could not be placed.
    Unplaced {
        "Count" count: i64,
        "Group" group: String,
        "JobID" job_id: String,
        "Metric" metric: Option<Metric>,
        "Namespace" namespace: String,
    }
}

impl Described for WhatIfRequest {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        registry.object(concat!(module_path!(), "::WhatIfRequest"), |registry, fields| {
            fields.add("Drain", String::schema(registry), false);
            fields.add("Job", Option::<Job>::schema(registry), false);
            fields.add("LostNode", String::schema(registry), false);
            fields.add("NewNode", Option::<NewNode>::schema(registry), false);
        })
    }
}

impl Described for NewNode {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        registry.object(concat!(module_path!(), "::NewNode"), |registry, fields| {
            fields.add("Count", Option::<u32>::schema(registry), false);
            fields.add("Like", String::schema(registry), true);
        })
    }
}
