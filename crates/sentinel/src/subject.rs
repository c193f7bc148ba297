//! What policies judge: named values such as `job`.

pub(crate) mod convert;

use std::sync::Arc;

use serde::Serialize;

use crate::error::ConvertError;
use crate::heap::Heap;
use crate::import::nomad_var::{Reader, Variables};
use crate::value::Value;
use crate::words::Words;

/// The values that policies see. They are converted once, and what a policy changes in them is undone when it ends.
#[derive(Debug)]
pub struct Subject {
    pub(crate) heap: Heap,
    pub(crate) globals: Vec<(&'static str, Value)>,
    pub(crate) variables: Reader,
    /// The only fields of structs that are converted. Only a precheck sets it.
    pub(crate) fields: Option<Words>,
}

impl Default for Subject {
    fn default() -> Subject {
        Subject { heap: Heap::new(), globals: Vec::new(), variables: Reader::default(), fields: None }
    }
}

impl Subject {
    /// An empty subject whose policies can read these variables.
    pub fn with_variables(source: Arc<dyn Variables>) -> Subject {
        Subject { variables: Reader { source: Some(source), ..Reader::default() }, ..Subject::default() }
    }

    /// The namespace and the path of each variable that the last policy has asked for.
    pub fn variables_read(&self) -> impl Iterator<Item = &(String, String)> {
        self.variables.asked.iter()
    }

    /// Adds a value in the form of its JSON, with two differences: the fields of structs are named in snake case, and
    /// a field that is `null` only because its collection is empty is that empty collection.
    ///
    /// # Errors
    ///
    /// The value has no such form, such as a map with lists as keys.
    pub fn add(&mut self, name: &'static str, value: &impl Serialize) -> Result<(), ConvertError> {
        let value = convert::convert(&mut self.heap, self.fields.as_ref(), value)?;
        self.globals.push((name, value));
        Ok(())
    }
}
