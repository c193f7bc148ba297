//! Container labels: ownership, generation and the job's own labels.

use std::collections::HashMap;

use driver_options::ConfigReader;

use super::create_request::ContainerError;
use super::plugin_config::Settings;
use crate::TaskConfig;

/// Label with the allocation's id, as Nomad has it.
pub(super) const ALLOC_ID: &str = "com.hashicorp.nomad.alloc_id";
/// Label with the node's id: an agent removes only containers of its own node.
pub(super) const NODE_ID: &str = "com.hashicorp.nomad.node_id";
/// Label with the task's generation.
pub(super) const START: &str = "drover.start";

/// Label of the containers that hold a network.
pub(super) const ROLE: &str = "drover.role";

/// True for a container that Drover has made on this node. Nomad can set the labels of allocation and node too.
pub(super) fn are_own(labels: &HashMap<String, String>, node: &str) -> bool {
    labels.get(NODE_ID).is_some_and(|id| id == node || node.is_empty())
        && (labels.contains_key(START) || labels.contains_key(ROLE))
}

/// Labels of a task's container.
pub(super) fn of_task(
    task: &TaskConfig,
    reader: &ConfigReader,
    settings: &Settings,
) -> Result<HashMap<String, String>, ContainerError> {
    let owner = &task.owner;
    let mut labels: HashMap<String, String> = reader.map("labels")?.into_iter().collect();
    let further = [
        ("job_name", &owner.job_name),
        ("job_id", &owner.job_id),
        ("task_group_name", &owner.group),
        ("task_name", &task.task),
        ("namespace", &owner.namespace),
        ("node_name", &owner.node_name),
    ];
    for (name, value) in further {
        if settings.extra_labels.iter().any(|pattern| fits(name, pattern)) {
            labels.insert(format!("com.hashicorp.nomad.{name}"), value.clone());
        }
    }
    labels.insert(ALLOC_ID.to_owned(), owner.alloc_id.to_string());
    labels.insert(NODE_ID.to_owned(), owner.node_id.to_string());
    labels.insert(START.to_owned(), task.generation.to_string());
    Ok(labels)
}

/// Matches a name against a pattern such as `task*`.
fn fits(name: &str, pattern: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}
