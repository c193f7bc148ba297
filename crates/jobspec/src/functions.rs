//! The functions of the language.
//!
//! [`Function::call`] charges the budget for a function's arguments, and values count when they are made. A function asks the
//! budget itself only if its time or its scratch memory can grow faster than its arguments.

mod arithmetic;
mod cidr;
mod collection;
mod date;
mod encode;
mod file;
mod format;
mod format_number;
mod hash;
pub(crate) mod json;
mod list;
mod map;
mod set;
pub(crate) mod table;
mod text;
mod yaml;
mod yaml_read;

use gotext::budget::{self, Reading, Stop};

use crate::number::Number;
use crate::options::Options;
use crate::value::Value;
use crate::value::size::Size;
use crate::value::types::Type;

/// Why a call failed.
pub(crate) enum Failure {
    /// An argument, by its index, is wrong.
    Argument(usize, String),
    /// The call as a whole failed.
    Call(String),
}

impl From<String> for Failure {
    fn from(why: String) -> Self {
        Self::Call(why)
    }
}

impl From<Stop> for Failure {
    fn from(stop: Stop) -> Self {
        Self::Call(stop.into())
    }
}

pub(crate) type CallResult = Result<Value, Failure>;

pub(crate) struct Function {
    pub(crate) name: &'static str,
    pub(crate) parameters: &'static [Parameter],
    pub(crate) variadic: Option<Parameter>,
    run: fn(&[Value], &Options<'_>) -> CallResult,
    reading: Reading,
}

pub(crate) struct Parameter {
    pub(crate) name: &'static str,
    pub(crate) want: Want,
    /// Whether the argument may be null.
    pub(crate) null: bool,
}

/// A parameter's type.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Want {
    Any,
    Text,
    Number,
    Texts,
    List,
    Set,
}

impl Parameter {
    pub(crate) fn kind(&self) -> Type {
        match self.want {
            Want::Any => Type::Dynamic,
            Want::Text => Type::String,
            Want::Number => Type::Number,
            Want::Texts => Type::List(Box::new(Type::String)),
            Want::List => Type::List(Box::new(Type::Dynamic)),
            Want::Set => Type::Set(Box::new(Type::Dynamic)),
        }
    }
}

impl Function {
    /// Runs the function if the budget allows for its arguments.
    pub(crate) fn call(&self, values: &[Value], options: &Options<'_>) -> CallResult {
        let mut size = Size::default();
        // A function that only looks something up does not read the contents of collections.
        let read = |value: &&Value| self.reading != Reading::Light || matches!(value, Value::String(_));
        values.iter().filter(read).for_each(|value| size.hold("", value.size()));
        self.reading.admit(size.bytes, size.items)?;
        (self.run)(values, options)
    }

    pub(crate) fn parameter(&self, index: usize) -> Option<&Parameter> {
        self.parameters.get(index).or(self.variadic.as_ref())
    }
}

/// The function of this name.
pub(crate) fn find(name: &str) -> Option<&'static Function> {
    table::FUNCTIONS.iter().find(|function| function.name == name)
}

/// All function names, including the specially evaluated ones.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    table::FUNCTIONS.iter().map(|function| function.name).chain(["can", "convert", "try"])
}

/// An argument as a string.
fn text(values: &[Value], index: usize) -> &str {
    match values.get(index) {
        Some(Value::String(text)) => text,
        _ => "",
    }
}

/// An argument as a number.
fn number(values: &[Value], index: usize) -> Number {
    match values.get(index) {
        Some(Value::Number(number)) => number.clone(),
        _ => Number::zero(),
    }
}

/// An argument as an integer.
fn whole(values: &[Value], index: usize) -> Result<i64, Failure> {
    number(values, index).to_i64().ok_or_else(|| {
        let (low, high) = (i64::MIN, i64::MAX);
        Failure::Call(format!("value must be a whole number, between {low} and {high}"))
    })
}

fn list_like(value: &Value) -> bool {
    value.elements().is_some()
}

/// Asks the budget for a text of `pieces` pieces of this length, before it is built.
fn admit_pieces(pieces: usize, length: usize) -> Result<(), Stop> {
    budget::steps(pieces / 4)?;
    budget::bytes(pieces.saturating_mul(length))
}
