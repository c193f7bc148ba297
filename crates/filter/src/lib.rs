//! The filter language of list requests, compatible with go-bexpr.
//!
//! A [`Filter`] is parsed once per request and evaluated once per item. Items are JSON values. A [`Shapes`] table gives
//! their declared Go types, which determine how selectors and comparisons behave.
//!
//! Expressions are bounded by [`MAX_LENGTH`], [`MAX_DEPTH`], [`MAX_PATTERNS`] and [`MAX_STEPS`], and no input causes a
//! panic. The caller adds HTTP statuses and message prefixes.

mod base64;
mod coerce;
mod collection;
mod comparison;
mod cursor;
mod datum;
mod equality;
mod error;
mod evaluate;
mod filter;
mod float;
mod lookup;
mod operand;
mod parse;
mod pattern;
mod shape;
mod syntax;

pub use coerce::CoerceError;
pub use error::{EvalError, ParseError};
pub use filter::{
    FREE_STEPS, Filter, MAX_DEPTH, MAX_LENGTH, MAX_LIST_STEPS, MAX_PATTERNS, MAX_STEPS, for_one_list,
};
pub use shape::{Shape, ShapeError, Shapes};
