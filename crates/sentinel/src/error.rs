//! What can go wrong in a policy's text, in its evaluation and in the data that it gets.

use std::fmt;

use gotext::budget::Stop;

/// A place in a policy's text. Both numbers begin at 1, and a column is one character.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub line: usize,
    pub column: usize,
}

/// Why a text is no policy. It reads `LINE:COLUMN: message`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{at}: {message}")]
pub struct SyntaxError {
    pub at: Position,
    pub message: String,
}

/// Why a value cannot be shown to policies.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ConvertError(pub(crate) String);

/// An error whose place is a byte offset. It is boxed, because every frame of the recursion has room for several.
#[derive(Debug)]
pub(crate) struct Fault(Box<(String, Option<u32>)>);

pub(crate) type Result<T, E = Fault> = std::result::Result<T, E>;

impl Position {
    pub(crate) fn of(source: &str, offset: u32) -> Position {
        let before = source.get(..offset as usize).unwrap_or(source);
        let line = before.rsplit('\n').next().unwrap_or_default();
        Position { line: before.matches('\n').count() + 1, column: line.chars().count() + 1 }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}", self.line, self.column)
    }
}

impl Fault {
    #[cold]
    pub(crate) fn new(message: impl fmt::Display) -> Fault {
        Fault(Box::new((message.to_string(), None)))
    }

    /// Sets the place, unless an inner expression has set it.
    pub(crate) fn at(mut self, offset: u32) -> Fault {
        self.0.1.get_or_insert(offset);
        self
    }

    pub(crate) fn located(self, source: &str) -> (Position, String) {
        let (message, offset) = *self.0;
        (Position::of(source, offset.unwrap_or(0)), message)
    }
}

/// Returns a [`Fault`] with a formatted message.
macro_rules! fail {
    ($($message:tt)+) => {
        return Err($crate::error::Fault::new(format_args!($($message)+)))
    };
}
pub(crate) use fail;

impl From<Stop> for Fault {
    #[cold]
    fn from(stop: Stop) -> Fault {
        Fault::new(format_args!("the policy {stop}"))
    }
}

impl From<Fault> for ConvertError {
    fn from(fault: Fault) -> ConvertError {
        ConvertError(fault.0.0)
    }
}

impl serde::ser::Error for ConvertError {
    fn custom<T: fmt::Display>(message: T) -> ConvertError {
        ConvertError(message.to_string())
    }
}
