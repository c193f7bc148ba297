//! Expressions that are inspected instead of evaluated: keywords, expression lists and type names.

use crate::syntax::tree::{Expression, Kind};

/// The elements of a list literal.
pub(crate) fn static_list(expression: &Expression) -> Option<&[Expression]> {
    match &expression.kind {
        Kind::Tuple { items, .. } => Some(items),
        _ => None,
    }
}

/// The root name and number of steps of a static reference.
pub(crate) fn static_reference(expression: &Expression) -> Option<(&str, usize)> {
    match &expression.kind {
        Kind::Root { name, steps, .. } => Some((name, steps.len())),
        _ => None,
    }
}
