//! Types of values.

use std::collections::BTreeMap;

#[derive(Debug, Clone, PartialEq, Eq)]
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

impl Type {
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
