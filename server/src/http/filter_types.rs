//! The types that filters see: Nomad's stored objects, regardless of which fields a list returns.
//!
//! A selector that the stored object lacks is rejected even if the list shows a field of that name (`JobSummary` of
//! jobs, `Drain` of nodes, `JobVersion` of allocations). The types are derived from the API types, so a new field needs
//! no entry here.

pub mod derive;
pub mod differences;

use std::sync::LazyLock;

use filter::{EvalError, Filter, Shape, Shapes};
use serde::Serialize;
use serde_json::Value;

/// The groups are nearly all of a large job, so a filter gets them only if it names them.
pub(super) const GROUPS: &str = "TaskGroups";

static SHAPES: LazyLock<Shapes> = LazyLock::new(derive::shapes);

/// Presents the items of a list to a filter.
pub struct FilterView<T> {
    shape: Shape,
    json: fn(&T) -> Value,
    /// Encodes a single field that is cheap, or that `json` leaves out.
    field: fn(&T, &str) -> Option<Value>,
}

impl<T> FilterView<T> {
    /// `name` is the items' Go type, and `json` encodes one item.
    pub fn new(name: &str, json: fn(&T) -> Value) -> Self {
        // An unknown name acts as a struct without fields, so every selector is rejected.
        FilterView { shape: Shape::parse(name).unwrap_or(Shape::Any), json, field: |_, _| None }
    }

    /// Avoids encoding the whole item when a filter selects only fields that `field` provides.
    pub(super) fn with_fields(self, field: fn(&T, &str) -> Option<Value>) -> Self {
        FilterView { field, ..self }
    }

    /// True if the item matches the filter.
    pub fn passes(&self, filter: &Filter, item: &T) -> Result<bool, EvalError> {
        let given = filter.fields().iter().filter_map(|name| Some((name, (self.field)(item, name)?)));
        let given = Vec::from_iter(given);
        let has_all = given.len() == filter.fields().len();
        let mut datum = if has_all { Value::Object(serde_json::Map::new()) } else { (self.json)(item) };
        for (name, value) in given {
            datum[name] = value;
        }
        filter.matches_as(&datum, &SHAPES, &self.shape)
    }
}

/// Encodes one of the job fields that filters select most often, or the groups.
pub fn job_field(job: &model::Job, name: &str) -> Option<Value> {
    Some(match name {
        "ID" => json(&job.id),
        "Name" => json(&job.name),
        "Namespace" => json(&job.namespace),
        "ParentID" => json(&job.parent_id),
        "NodePool" => json(&job.node_pool),
        "Datacenters" => json(&job.datacenters),
        "Type" => json(job.kind.as_str()),
        "Status" => json(job.reported_status().as_str()),
        "Stop" => json(job.stop),
        "Priority" => json(job.priority),
        "Version" => json(job.version),
        "Meta" => json(Some(&job.meta).filter(|meta| !meta.is_empty())),
        GROUPS => job.task_groups.iter().map(|group| json(api::job::TaskGroup::from(group))).collect(),
        _ => return None,
    })
}

pub fn json<S: Serialize>(object: S) -> Value {
    serde_json::to_value(object).unwrap_or_default()
}
