//! Lists the keys that a job file can set.

use super::group::{SCALING, TASK_SCALING};
use super::job::JOB;
use super::{Form, Schema};

/// Every key below `job`, as a path such as `group.task.logs.max_files`.
///
/// A block that no table describes counts as one key: a map, `config`, `constraint` or `affinity`.
pub fn keys() -> Vec<String> {
    below(&JOB)
}

fn below(schema: &Schema) -> Vec<String> {
    let mut keys: Vec<String> = schema.attributes.iter().map(|attribute| attribute.name.to_owned()).collect();
    for block in schema.blocks {
        match table(block.form) {
            Some(inner) => keys.extend(below(inner).iter().map(|key| format!("{}.{key}", block.name))),
            None => keys.push(block.name.to_owned()),
        }
    }
    keys
}

pub(super) fn table(form: Form) -> Option<&'static Schema> {
    match form {
        Form::One(schema)
        | Form::Lenient(schema)
        | Form::Single(schema)
        | Form::Many(schema)
        | Form::Keyed(schema) => Some(schema),
        Form::GroupScaling => Some(&SCALING),
        Form::TaskScaling => Some(&TASK_SCALING),
        Form::TextMap
        | Form::TextMapOrAttribute
        | Form::TextsMap
        | Form::Free
        | Form::Constraint
        | Form::Affinity => None,
    }
}
