//! The public [`Filter`] type and its limits. A filter keeps no state between items.

use crate::error::{EvalError, ParseError};
use crate::evaluate::Evaluation;
use crate::parse;
use crate::shape::{Shape, Shapes};
use crate::syntax::Expression;
use gotext::budget::{self, Amount, Cancel};
use serde_json::Value;
use std::collections::BTreeSet;

/// The longest expression accepted, in bytes.
pub const MAX_LENGTH: usize = 16 * 1024;

/// Maximum nesting depth of parentheses and collection bodies.
pub const MAX_DEPTH: usize = 64;

/// Maximum number of regular expressions, each of which is compiled up front.
pub const MAX_PATTERNS: usize = 32;

/// Maximum number of steps for one datum: visited items, comparisons, and the lists and texts that they read.
pub const MAX_STEPS: usize = 1_000_000;

/// Maximum number of steps for a list, beyond the [`FREE_STEPS`] of each item.
pub const MAX_LIST_STEPS: usize = 3_000_000;

/// An ordinary filter takes fewer steps than this for an item, so it passes on a list of any length.
pub const FREE_STEPS: usize = 100;

/// So many values of a datum count as one step, because the caller had to make them.
const VALUES_PER_STEP: usize = 4;
/// An ordinary datum has fewer values than this, which are free.
const FREE_VALUES: usize = 2_000;

/// Gives all filters that `work` evaluates on this thread one budget. They fail once it is spent or cancelled.
pub fn for_one_list<T>(cancel: Option<&Cancel>, work: impl FnOnce() -> T) -> T {
    budget::within(Amount { bytes: usize::MAX, steps: MAX_LIST_STEPS }, cancel, work).0
}

fn values_in(datum: &Value) -> usize {
    1 + match datum {
        Value::Array(items) => items.iter().map(values_in).sum(),
        Value::Object(members) => members.values().map(values_in).sum(),
        _ => 0,
    }
}

/// A parsed filter expression.
#[derive(Debug, Clone)]
pub struct Filter {
    expression: Expression,
    fields: BTreeSet<String>,
}

fn gather_fields(expression: &Expression, fields: &mut BTreeSet<String>) {
    let selector = match expression {
        Expression::And(parts) | Expression::Or(parts) => {
            return parts.iter().for_each(|part| gather_fields(part, fields));
        }
        Expression::Not(inner) => return gather_fields(inner, fields),
        Expression::Match(one) => &one.selector,
        Expression::Collection(collection) => {
            gather_fields(&collection.inner, fields);
            &collection.selector
        }
    };
    fields.insert(selector.path.first().cloned().unwrap_or_default());
}

impl Filter {
    /// Parses an expression.
    ///
    /// # Errors
    /// The text breaks the grammar (message `line:column (offset): …`), is longer than [`MAX_LENGTH`] bytes or nested
    /// deeper than [`MAX_DEPTH`], or has more than [`MAX_PATTERNS`] patterns.
    pub fn parse(text: &str) -> Result<Self, ParseError> {
        let (expression, mut fields) = (parse::expression(text)?, BTreeSet::new());
        gather_fields(&expression, &mut fields);
        Ok(Self { expression, fields })
    }

    /// The top-level fields that the expression selects. Its result depends on no others.
    pub fn fields(&self) -> &BTreeSet<String> {
        &self.fields
    }

    /// Evaluates the filter on untyped JSON: objects are maps, and whole numbers are integers.
    ///
    /// # Errors
    /// A selector does not resolve, an operator or value does not suit the selected type, or evaluation exceeds
    /// [`MAX_STEPS`].
    pub fn matches(&self, datum: &Value) -> Result<bool, EvalError> {
        self.matches_as(datum, &Shapes::default(), &Shape::Any)
    }

    /// Evaluates the filter on a datum of type `shape`, looking up structs in `shapes`.
    ///
    /// # Errors
    /// As [`Filter::matches`]; selectors naming a field the struct does not have fail too.
    pub fn matches_as(&self, datum: &Value, shapes: &Shapes, shape: &Shape) -> Result<bool, EvalError> {
        budget::look_for_cancellation();
        budget::steps(values_in(datum).saturating_sub(FREE_VALUES) / VALUES_PER_STEP)
            .map_err(|_| EvalError::ListTooCostly)?;
        Evaluation::new(shapes, datum, shape).decide(&self.expression)
    }
}
