//! What policies judge: named values such as `job`.

pub(crate) mod convert;

use serde::Serialize;

use crate::error::ConvertError;
use crate::heap::Heap;
use crate::value::Value;

/// The values that policies see. They are converted once, and what a policy changes in them is undone when it ends.
#[derive(Debug)]
pub struct Subject {
    pub(crate) heap: Heap,
    pub(crate) globals: Vec<(&'static str, Value)>,
}

impl Default for Subject {
    fn default() -> Subject {
        Subject { heap: Heap::new(), globals: Vec::new() }
    }
}

impl Subject {
    /// Adds a value in the form of its JSON, with two differences: the fields of structs are named in snake case, and
    /// a field that is `null` only because its collection is empty is that empty collection.
    ///
    /// # Errors
    ///
    /// The value has no such form, such as a map with lists as keys.
    pub fn add(&mut self, name: &'static str, value: &impl Serialize) -> Result<(), ConvertError> {
        let value = convert::convert(&mut self.heap, value)?;
        self.globals.push((name, value));
        Ok(())
    }
}
