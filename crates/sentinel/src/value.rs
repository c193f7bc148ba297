//! The values of the language. Strings and collections are handles into a [`Heap`](crate::heap::Heap).

use std::ops::Range;

use crate::builtin::Native;
use crate::import::Import;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Value {
    Undefined,
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(Text),
    List(ListId),
    Map(MapId),
    Native(&'static Native),
    /// An index into the evaluation's closures.
    Function(usize),
    /// An index into the evaluation's rules. Only a variable holds one: reading the variable evaluates the rule.
    Rule(usize),
    /// Only a variable holds one, and only a selector reads it.
    Import(Import),
}

/// A string, as a range of bytes. It need not be UTF-8.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Text {
    start: u32,
    length: u32,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct ListId(pub(crate) usize);

#[derive(Debug, Clone, Copy)]
pub(crate) struct MapId(usize);

impl MapId {
    /// A partial map is a struct that was converted without some of its fields.
    pub(crate) fn new(index: usize, is_partial: bool) -> MapId {
        MapId(index << 1 | usize::from(is_partial))
    }

    pub(crate) fn index(self) -> usize {
        self.0 >> 1
    }

    pub(crate) fn is_partial(self) -> bool {
        self.0 & 1 == 1
    }
}

impl Value {
    /// The name that `types.type_of` and error messages use.
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Value::Undefined => "undefined",
            Value::Null => "null",
            Value::Bool(_) => "bool",
            Value::Int(_) => "int",
            Value::Float(_) => "float",
            Value::Text(_) => "string",
            Value::List(_) => "list",
            Value::Map(_) => "map",
            Value::Native(_) | Value::Function(_) => "func",
            Value::Rule(_) => "rule",
            Value::Import(_) => "import",
        }
    }

    /// The value as a condition. A value that is not a boolean counts as undefined.
    pub(crate) fn truth(self) -> Option<bool> {
        if let Value::Bool(truth) = self { Some(truth) } else { None }
    }

    pub(crate) fn of_truth(truth: Option<bool>) -> Value {
        truth.map_or(Value::Undefined, Value::Bool)
    }

    pub(crate) fn number(self) -> Option<f64> {
        match self {
            Value::Int(number) => Some(number as f64),
            Value::Float(number) => Some(number),
            _ => None,
        }
    }

    pub(crate) fn is_undefined(self) -> bool {
        matches!(self, Value::Undefined)
    }
}

impl Text {
    /// The budget and the limit on requests keep a heap far below 4 GiB.
    pub(crate) fn new(start: usize, length: usize) -> Text {
        Text { start: start as u32, length: length as u32 }
    }

    pub(crate) fn len(self) -> usize {
        self.length as usize
    }

    pub(crate) fn range(self) -> Range<usize> {
        self.start as usize..self.start as usize + self.len()
    }

    /// A part of the string, which shares its bytes.
    pub(crate) fn part(self, range: Range<usize>) -> Text {
        Text::new(self.start as usize + range.start, range.len())
    }

    /// The same string after its bytes were copied `distance` further.
    pub(crate) fn moved(self, distance: usize) -> Text {
        Text::new(self.start as usize + distance, self.len())
    }
}
