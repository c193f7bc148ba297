//! Shows the tables of this module as a tree, from which the reference of job files is written.

use super::job::JOB;
use super::keys::table;
use super::{Attribute, Form, Kind, Schema, Sub, flag, int, text};

/// A block of a job file, with everything that it can hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockOutline {
    /// The API's field for the block's label, if it takes one.
    pub label: Option<&'static str>,
    pub keys: Vec<KeyOutline>,
}

/// An attribute or a nested block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyOutline {
    pub name: &'static str,
    /// The name of its field in the API.
    pub json: &'static str,
    /// Its type in words, such as `duration` or `list of strings`. A block that may be repeated is `blocks`.
    pub kind: &'static str,
    /// True if the parser refuses a block without it.
    pub required: bool,
    /// What it means. Empty if its field in the API says that.
    pub about: &'static str,
    /// What it holds, if it is a block with known keys.
    pub block: Option<BlockOutline>,
}

const SHORT: &str = "Short for the `operator` of this name, with this text as the `value`.";

/// The keys of `constraint` and `affinity`, which `decode/constraint.rs` reads without a table.
const CONDITION: &[Attribute] = &[
    text("attribute", "LTarget"),
    text("operator", "Operand"),
    text("value", "RTarget"),
    text("version", "").about(SHORT),
    text("semver", "").about(SHORT),
    text("regexp", "").about(SHORT),
    text("set_contains", "").about(SHORT),
];
const CONSTRAINT: &[Attribute] = &[
    flag("distinct_hosts", "").about("If true, no two allocations share a node."),
    text("distinct_property", "")
        .about("At most `value` allocations, or else one, share a value of this property."),
    text("set_contains_all", "").about(UNREAD),
    text("set_contains_any", "").about(UNREAD),
    text("is_set", "").about(UNREAD),
    text("is_not_set", "").about(UNREAD),
];
const UNREAD: &str = "Has no effect as a key. Give this name as the `operator`.";
const AFFINITY: &[Attribute] = &[
    text("set_contains_all", "").about(SHORT),
    text("set_contains_any", "").about(SHORT),
    int("weight", "Weight"),
];

/// The `job` block.
pub fn outline() -> BlockOutline {
    of_schema(&JOB)
}

fn of_schema(schema: &Schema) -> BlockOutline {
    let keys = schema.attributes.iter().map(of_attribute).chain(schema.blocks.iter().map(of_sub)).collect();
    BlockOutline { label: schema.labels.first().map(|label| label.json), keys }
}

fn of_attribute(attribute: &Attribute) -> KeyOutline {
    let kind = match attribute.kind {
        Kind::Text => "string",
        Kind::Flag => "bool",
        Kind::Signed(_) | Kind::Unsigned(_) => "number",
        Kind::Duration => "duration",
        Kind::Texts => "list of strings",
        Kind::Ports => "list of numbers",
        Kind::TextMap => "map of strings",
    };
    let Attribute { name, json, required, about, .. } = *attribute;
    KeyOutline { name, json, kind, required, about, block: None }
}

fn of_sub(sub: &Sub) -> KeyOutline {
    let kind = match sub.form {
        Form::One(_) | Form::Lenient(_) | Form::Single(_) | Form::GroupScaling => "block",
        Form::Many(_) | Form::Keyed(_) | Form::Constraint | Form::Affinity | Form::TaskScaling => "blocks",
        Form::TextMap => "block of strings",
        Form::TextMapOrAttribute => "block or map of strings",
        Form::TextsMap => "block of lists of strings",
        Form::Free => "block of any keys",
    };
    let condition = |attributes: &[Attribute]| BlockOutline {
        label: None,
        keys: CONDITION.iter().chain(attributes).map(of_attribute).collect(),
    };
    let block = match sub.form {
        Form::Constraint => Some(condition(CONSTRAINT)),
        Form::Affinity => Some(condition(AFFINITY)),
        // The label, `cpu` or `mem`, chooses the type.
        Form::TaskScaling => {
            table(sub.form).map(|schema| BlockOutline { label: Some("Type"), ..of_schema(schema) })
        }
        form => table(form).map(of_schema),
    };
    KeyOutline { name: sub.name, json: sub.json, kind, required: false, about: sub.about, block }
}
