//! Filter errors. The messages are go-bexpr's, and clients depend on them.

use crate::coerce::CoerceError;
use crate::filter::{MAX_DEPTH, MAX_LENGTH, MAX_PATTERNS, MAX_STEPS};
use thiserror::Error;

/// Why an expression could not be parsed.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ParseError {
    /// One message per line, each with line, column and offset.
    #[error("{0}")]
    Syntax(String),
    /// The expression has more bytes than [`MAX_LENGTH`].
    #[error("filter expression of {0} bytes is longer than {MAX_LENGTH}")]
    TooLong(usize),
    /// Nesting exceeds [`MAX_DEPTH`].
    #[error("filter expression is nested deeper than {MAX_DEPTH}")]
    TooDeep,
    /// More than [`MAX_PATTERNS`] patterns.
    #[error("filter expression has more than {MAX_PATTERNS} patterns")]
    TooManyPatterns,
}

/// Why an expression could not be evaluated for an item.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum EvalError {
    /// The selector does not resolve. The message names the pointer and the part that failed.
    #[error("error finding value in datum: {0}")]
    Lookup(String),
    /// A selector descends into a variable that is bound to a key or index.
    #[error("{name} references a {kind} so {path} is invalid")]
    LeafVariable {
        /// Pointer of the variable alone.
        name: String,
        /// `string` for a key, `int` for an index.
        kind: &'static str,
        /// Pointer as written.
        path: String,
    },
    /// The literal cannot be converted to the selected type.
    #[error("error getting match value in expression: {0}")]
    Value(#[from] CoerceError),
    /// The selected type does not support equality.
    #[error("unable to find suitable primitive comparison function for matching")]
    NotComparable,
    /// The items of the selected list do not support equality.
    #[error("unable to find suitable primitive comparison function for \"in\" comparison")]
    ItemNotComparable,
    /// An item of a mixed list does not support equality. Holds its kind.
    #[error(
        "unable to find suitable primitive comparison function for \"in\" comparison in interface slice: {0}"
    )]
    MixedItemNotComparable(String),
    /// The value is out of range for an item of a mixed list.
    #[error("error getting interface slice match value in expression")]
    MixedItemValue,
    /// The operator does not apply to the selected kind.
    #[error("cannot perform {operation} operations on type {kind} for selector: {selector}")]
    Unsuited {
        /// `in/contains`, `is-empty` or `is-nil`.
        operation: &'static str,
        kind: String,
        /// The quoted selector.
        selector: String,
    },
    /// `matches` was applied to a value that is not a string. Holds the type name.
    #[error("value of type {0} is not convertible to []byte")]
    NotText(String),
    /// The pattern of `matches` cannot be used.
    #[error("failed to compile regular expression {pattern}: error parsing regexp: {reason}")]
    Pattern {
        /// The quoted pattern.
        pattern: String,
        reason: String,
    },
    /// `is nil` was applied to a fixed-length array.
    #[error("reflect: call of reflect.Value.IsNil on array Value")]
    NilOfArray,
    /// `any` or `all` was applied to a value that is not a list or map. Holds the selector.
    #[error("{0} is not a list or a map")]
    NotCollection(String),
    /// Both names of a collection are the same; carries the quoted name.
    #[error("{0} cannot be used as a placeholder for both the index and the value")]
    SamePlaceholder(String),
    /// The evaluation took more than [`MAX_STEPS`] steps.
    #[error("filter expression takes more than {MAX_STEPS} steps")]
    TooManySteps,
    /// The items of one list took more than [`crate::MAX_LIST_STEPS`] steps, or its caller has left.
    #[error(
        "filter expression takes more than {} steps for this list; simplify it, or ask for smaller pages",
        crate::MAX_LIST_STEPS
    )]
    ListTooCostly,
}
