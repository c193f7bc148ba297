//! Parsed JSON that borrows its texts. A `serde_json::Value` allocates each key and each map's nodes, which was a fifth of
//! a registration.

use std::borrow::Cow;
use std::fmt;

use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Number, Value};

pub(super) enum Tree<'a> {
    Null,
    Bool(bool),
    Number(Number),
    String(Cow<'a, str>),
    Array(Vec<Tree<'a>>),
    /// As in a `Value`: sorted by key, and with only the last of equal keys.
    Object(Vec<(Cow<'a, str>, Tree<'a>)>),
}

impl<'a> Tree<'a> {
    pub(super) fn of(value: &'a Value) -> Tree<'a> {
        match value {
            Value::Null => Tree::Null,
            Value::Bool(on) => Tree::Bool(*on),
            Value::Number(number) => Tree::Number(number.clone()),
            Value::String(text) => Tree::String(text.into()),
            Value::Array(items) => Tree::Array(items.iter().map(Tree::of).collect()),
            Value::Object(map) => {
                Tree::Object(map.iter().map(|(key, value)| (key.into(), Tree::of(value))).collect())
            }
        }
    }

    #[inline]
    pub(super) fn is_null(&self) -> bool {
        matches!(self, Tree::Null)
    }

    #[inline]
    pub(super) fn as_number(&self) -> Option<&Number> {
        match self {
            Tree::Number(number) => Some(number),
            _ => None,
        }
    }
}

impl<'a> Deserialize<'a> for Tree<'a> {
    fn deserialize<D: Deserializer<'a>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(TreeVisitor)
    }
}

struct TreeVisitor;

impl<'a> Visitor<'a> for TreeVisitor {
    type Value = Tree<'a>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any JSON value")
    }

    fn visit_unit<E>(self) -> Result<Tree<'a>, E> {
        Ok(Tree::Null)
    }

    fn visit_bool<E>(self, on: bool) -> Result<Tree<'a>, E> {
        Ok(Tree::Bool(on))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Tree<'a>, E> {
        Ok(Tree::Number(number.into()))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Tree<'a>, E> {
        Ok(Tree::Number(number.into()))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Tree<'a>, E> {
        Ok(Number::from_f64(number).map_or(Tree::Null, Tree::Number))
    }

    fn visit_borrowed_str<E>(self, text: &'a str) -> Result<Tree<'a>, E> {
        Ok(Tree::String(Cow::Borrowed(text)))
    }

    /// Only a text with an escape is copied.
    fn visit_str<E>(self, text: &str) -> Result<Tree<'a>, E> {
        Ok(Tree::String(Cow::Owned(text.to_owned())))
    }

    fn visit_seq<A: SeqAccess<'a>>(self, mut array: A) -> Result<Tree<'a>, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = array.next_element()? {
            items.push(item);
        }
        Ok(Tree::Array(items))
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Tree<'a>, A::Error> {
        let mut entries: Vec<(Cow<'a, str>, Tree<'a>)> = Vec::new();
        while let Some(key) = object.next_key()? {
            let Tree::String(key) = key else { return Err(de::Error::custom("a key is no string")) };
            entries.push((key, object.next_value()?));
        }
        // Most keys differ in their first byte, which needs no call to compare.
        entries.sort_by(|(one, _), (other, _)| {
            one.as_bytes().first().cmp(&other.as_bytes().first()).then_with(|| one.cmp(other))
        });
        entries.dedup_by(|later, kept| {
            let is_repeated = later.0 == kept.0;
            if is_repeated {
                std::mem::swap(later, kept);
            }
            is_repeated
        });
        Ok(Tree::Object(entries))
    }
}
