//! Types of values.

use std::collections::BTreeMap;

use gotext::budget::{self, Amount};
use sorting::Inserted;

use super::size::Size;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Type {
    /// Any type, or not known yet.
    Dynamic,
    Bool,
    Number,
    String,
    List(Box<Type>),
    Set(Box<Type>),
    Map(Box<Type>),
    Tuple(Vec<Type>),
    Object(BTreeMap<String, Type>),
}

/// Types share nothing, so a copy counts against the budget.
impl Clone for Type {
    fn clone(&self) -> Self {
        match self {
            Self::Dynamic => Self::Dynamic,
            Self::Bool => Self::Bool,
            Self::Number => Self::Number,
            Self::String => Self::String,
            Self::List(element) => Self::of(element, Self::List),
            Self::Set(element) => Self::of(element, Self::Set),
            Self::Map(element) => Self::of(element, Self::Map),
            Self::Tuple(items) => Self::tuple(items, Self::clone),
            Self::Object(items) => Self::object(items, Self::clone),
        }
    }
}

impl Type {
    /// The type of a list, set or map. Like the next two, it is dynamic if the budget refuses it.
    pub(crate) fn of(element: &Self, collection: fn(Box<Self>) -> Self) -> Self {
        Self::counted(size_of::<Self>(), || collection(Box::new(element.clone())))
    }

    pub(crate) fn tuple<T>(items: &[T], kind: fn(&T) -> Self) -> Self {
        Self::counted(items.len() * size_of::<Self>(), || Self::Tuple(items.iter().map(kind).collect()))
    }

    pub(crate) fn object<T>(items: &BTreeMap<String, T>, kind: fn(&T) -> Self) -> Self {
        let attributes = items.iter().map(|(name, item)| (budget::copy(name), kind(item)));
        Self::counted(items.len().max(6) * 112, || Self::Object(attributes.inserted()))
    }

    fn counted(bytes: usize, build: impl FnOnce() -> Self) -> Self {
        budget::spend(Amount { bytes, steps: 1 + bytes / 128 }).map_or(Self::Dynamic, |()| build())
    }

    /// Its parts count as items, because comparing two values compares their types.
    pub(crate) fn size(&self) -> Size {
        let mut size = Size::default();
        match self {
            Self::List(element) | Self::Set(element) | Self::Map(element) => size.hold("", element.size()),
            Self::Tuple(items) => items.iter().for_each(|item| size.hold("", item.size())),
            Self::Object(items) => items.iter().for_each(|(name, item)| size.hold(name, item.size())),
            _ => {}
        }
        size
    }

    /// The type's name in messages.
    pub(crate) fn name(&self) -> String {
        match self {
            Self::Dynamic => "dynamic".to_owned(),
            Self::Bool => "bool".to_owned(),
            Self::Number => "number".to_owned(),
            Self::String => "string".to_owned(),
            Self::List(element) => format!("list of {}", element.name()),
            Self::Set(element) => format!("set of {}", element.name()),
            Self::Map(element) => format!("map of {}", element.name()),
            Self::Tuple(_) => "tuple".to_owned(),
            Self::Object(_) => "object".to_owned(),
        }
    }

    /// The type's name in messages about a required type.
    pub(crate) fn wanted(&self) -> String {
        match self {
            Self::Dynamic => "any type".to_owned(),
            Self::List(element) => format!("list of {}", element.wanted_element()),
            Self::Set(element) => format!("set of {}", element.wanted_element()),
            Self::Map(element) => format!("map of {}", element.wanted_element()),
            other => other.name(),
        }
    }

    fn wanted_element(&self) -> String {
        match self {
            Self::Dynamic => "any single type".to_owned(),
            other => other.wanted(),
        }
    }

    pub(crate) fn is_primitive(&self) -> bool {
        matches!(self, Self::Bool | Self::Number | Self::String)
    }
}
