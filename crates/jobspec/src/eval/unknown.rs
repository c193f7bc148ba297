//! The types of unknown values.
//!
//! A failed expression has no value but often has a type: a comparison is a bool even if it fails. If that type is
//! wrong too, it is reported as a separate error.

use gotext::budget;
use sorting::Inserted;

use crate::syntax::tree::{Expression, Kind, Operator};
use crate::value::Value;
use crate::value::convert::{convert, convertible, mismatch};
use crate::value::types::Type;
use crate::value::unify::unify;

use super::Env;

/// An operator's result type.
pub(super) fn result_type(operator: Operator) -> Type {
    use Operator::{Add, Divide, Modulo, Multiply, Subtract};
    match operator {
        Add | Subtract | Multiply | Divide | Modulo => Type::Number,
        _ => Type::Bool,
    }
}

fn is_null(expression: &Expression) -> bool {
    matches!(&expression.kind, Kind::Literal(value) if value.is_null())
}

/// The type of an expression, as far as its syntax determines it.
fn form_type(expression: &Expression) -> Type {
    match &expression.kind {
        _ if budget::steps(1).is_err() => Type::Dynamic,
        Kind::Wrap(inner) | Kind::Paren(inner) | Kind::Sequence { inner, .. } => form_type(inner),
        Kind::Not { .. } => Type::Bool,
        Kind::Negate { .. } => Type::Number,
        Kind::Binary { rest, .. } => {
            rest.last().map_or(Type::Dynamic, |(operator, _)| result_type(*operator))
        }
        Kind::Template(_) | Kind::Join(_) => Type::String,
        Kind::Literal(value) => value.type_of(),
        Kind::Conditional { yes, no, .. } if is_null(yes) => form_type(no),
        Kind::Conditional { yes, no, .. } if is_null(no) => form_type(yes),
        Kind::Conditional { yes, no, .. } => match (form_type(yes), form_type(no)) {
            (Type::Dynamic, _) | (_, Type::Dynamic) => Type::Dynamic,
            (yes, no) => unify(&[&yes, &no]).unwrap_or(Type::Dynamic),
        },
        _ => Type::Dynamic,
    }
}

/// A placeholder element for type-checking an expression over an empty list.
pub(super) fn placeholder(kind: &Type) -> Value {
    match kind {
        Type::Bool => Value::Bool(false),
        Type::Number => Value::integer(0),
        Type::String => Value::text(""),
        Type::Object(attributes) => {
            Value::object(attributes.iter().map(|(name, kind)| (name.clone(), placeholder(kind))).inserted())
        }
        // An empty collection as placeholder would cause spurious errors.
        _ => Value::Unknown,
    }
}

impl Env<'_> {
    /// The type of an expression's value.
    pub(super) fn type_of(&self, value: &Value, expression: &Expression) -> Type {
        if value.is_unknown() { self.unknown_type(value, expression) } else { value.type_of() }
    }

    /// The type of an unknown value. Returns the dynamic type for known values, to avoid traversing them.
    pub(super) fn unknown_type(&self, value: &Value, expression: &Expression) -> Type {
        match value.is_unknown() {
            true => form_type(expression),
            false => Type::Dynamic,
        }
    }

    /// Converts an expression's value to a type. Unknown values stay unknown.
    pub(super) fn convert_from(
        &self,
        expression: &Expression,
        value: &Value,
        want: &Type,
    ) -> Result<Value, String> {
        if value.is_unknown() {
            return self.convert_unknown(&self.type_of(value, expression), want);
        }
        convert(value, want)
    }

    pub(super) fn convert_unknown(&self, got: &Type, want: &Type) -> Result<Value, String> {
        if convertible(got, want) { Ok(Value::Unknown) } else { Err(mismatch(got, want)) }
    }
}
