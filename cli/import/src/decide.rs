//! Decides what an import does with one object. Pure.

use serde_json::Value;

use super::record::Entry;

/// What happens to an object, in the order of the report's columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    New,
    Updated,
    Unchanged,
    /// Drover's own change or deletion stays.
    Kept,
    /// Drover does not accept it, or not yet.
    Refused,
    LeftOut,
}

/// What is known about an object that Nomad has.
#[derive(Debug, Clone, Copy)]
pub(super) struct Facts {
    /// Its modify index in Nomad.
    pub(super) nomad: u64,
    /// Its modify index in Drover, if it exists there.
    pub(super) drover: Option<u64>,
    pub(super) recorded: Option<Entry>,
    /// Drover has made it at its first start, and it has not changed since.
    pub(super) is_pristine: bool,
}

impl Facts {
    /// True if neither cluster has changed the object since the import wrote it.
    pub(super) fn is_as_recorded(self) -> bool {
        self.drover.is_some_and(|drover| self.recorded == Some(Entry { nomad: self.nomad, drover }))
    }

    /// `is_equal` says that both clusters have the same content.
    pub(super) fn action(self, is_equal: bool, force: bool) -> Action {
        match self.drover {
            None if self.recorded.is_none() || force => Action::New,
            None => Action::Kept,
            Some(_) if is_equal || self.is_as_recorded() => Action::Unchanged,
            Some(index) if self.recorded.is_some_and(|entry| entry.drover == index) => Action::Updated,
            Some(_) if self.is_pristine || force => Action::Updated,
            Some(_) => Action::Kept,
        }
    }
}

/// Compares two objects, of which one may leave out what the other has as null, empty, false or 0.
pub(super) fn same(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Object(own), Value::Object(other)) => {
            own.keys().chain(other.keys()).all(|key| match key.as_str() {
                "Hash" => true,
                // The keys of these are the user's, and an empty value is a value.
                "Items" | "Meta" if !is_blank(&left[key]) || !is_blank(&right[key]) => {
                    left[key] == right[key]
                }
                _ => same(&left[key], &right[key]),
            })
        }
        (Value::Array(own), Value::Array(other)) => {
            own.len() == other.len() && own.iter().zip(other).all(|(own, other)| same(own, other))
        }
        _ => left == right || is_blank(left) && is_blank(right),
    }
}

pub(super) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(set) => !set,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use super::Action::{Kept, New, Unchanged, Updated};
    use super::*;
    use serde_json::json;

    #[test]
    fn only_force_overwrites_what_drover_has_changed() {
        let written = Some(Entry { nomad: 5, drover: 9 });
        for (nomad, drover, recorded, plain, forced) in [
            (5, None, None, New, New),
            (5, None, written, Kept, New),
            (5, Some(9), written, Unchanged, Unchanged),
            (6, Some(9), written, Updated, Updated),
            (5, Some(10), written, Kept, Updated),
            (6, Some(10), written, Kept, Updated),
            (5, Some(9), None, Kept, Updated),
        ] {
            let facts = Facts { nomad, drover, recorded, is_pristine: false };
            assert_eq!([facts.action(false, false), facts.action(false, true)], [plain, forced], "{facts:?}");
            assert!(drover.is_none() || facts.action(true, true) == Unchanged, "{facts:?}");
        }
    }

    #[test]
    fn blanks_are_equal_except_among_the_users_keys() {
        assert!(same(&json!({"A": [], "B": {"C": 0}, "Meta": {}}), &json!({"A": null, "B": {}, "D": false})));
        assert!(!same(&json!({"A": [1]}), &json!({"A": [1, 2]})));
        assert!(!same(&json!({"Items": {"a": "", "b": "1"}}), &json!({"Items": {"b": "1"}})));
        assert!(!same(&json!({"Items": {"Hash": "1"}}), &json!({"Items": {"Hash": "2"}})));
    }
}
