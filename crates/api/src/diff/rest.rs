//! The changes that Nomad's diff forgets. They are found in the JSON itself, and shown under their names there.

use std::collections::BTreeSet;

use serde_json::Value;
use sorting::Inserted;

use super::block::Block;
use super::text::Texts;
use super::{FieldDiff, NONE, ObjectDiff, fields, kind, part, some};

/// Adds the changed members that the block's table does not list.
pub(super) fn add_unlisted(
    block: &Block,
    old: Option<&Value>,
    new: Option<&Value>,
    plain: &mut Vec<FieldDiff>,
    objects: &mut Vec<ObjectDiff>,
) {
    let sides = [old, new].into_iter().flatten().filter_map(Value::as_object);
    let members = sides.flat_map(|side| side.keys()).map(String::as_str);
    let is_edited = old.and(new).is_some();
    let unlisted =
        members.filter(|member| !block.lists(member) && (is_edited || !block.implied.contains(member)));
    for member in unlisted.inserted::<BTreeSet<_>>() {
        let (old, new) = (part(old, member), part(new, member));
        match old.or(new) {
            Some(Value::Array(_) | Value::Object(_)) => objects.extend(object(member, old, new)),
            Some(value) if is_edited || !is_zero(value) => {
                plain.extend(fields(&Texts::named(member, old), &Texts::named(member, new), false));
            }
            _ => {}
        }
    }
}

/// The values that differ in two objects or lists, each under its path.
pub(super) fn object(name: &str, old: Option<&Value>, new: Option<&Value>) -> Option<ObjectDiff> {
    let fields = some(fields(&Texts::named(name, old), &Texts::named(name, new), false))?;
    Some(ObjectDiff {
        name: name.to_owned(),
        kind: kind(old, new, false),
        fields: Some(fields),
        objects: None,
    })
}

pub(super) fn names_a_change(object: &ObjectDiff) -> bool {
    object.fields.iter().flatten().any(|field| field.kind != NONE)
        || object.objects.iter().flatten().any(names_a_change)
}

fn is_zero(value: &Value) -> bool {
    *value == 0 || *value == false
}
