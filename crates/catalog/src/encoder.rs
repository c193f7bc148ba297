//! Encodes all JSON of the responses, and a list item by item. As one tree of JSON values, a list would
//! take eight times the memory of its text.

use std::cell::Cell;
use std::io::Write;

use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::{Body, ConsulResponse, Query};

/// Takes the JSON of a response. The encoding ends at the writer's first error.
pub struct Encoder<'a> {
    pub out: &'a mut dyn Write,
    pub pretty: bool,
}

impl Encoder<'_> {
    /// Writes the items that pass the query's filter.
    pub(crate) fn select(
        self,
        query: &Query,
        items: impl Iterator<Item = Value>,
    ) -> Result<ConsulResponse, ConsulResponse> {
        let mut bad_filter = None;
        let judged = items.map_while(|item| match query.admits(&item) {
            Ok(is_admitted) => Some(is_admitted.then_some(item)),
            Err(refusal) => {
                bad_filter = Some(refusal);
                None
            }
        });
        let written = self.write(&Items::new(judged.flatten()));
        bad_filter.map_or(written, Err)
    }

    /// Writes a value, and returns a response with the status 200.
    ///
    /// # Errors
    /// The writer has failed.
    pub fn write(mut self, value: &impl Serialize) -> Result<ConsulResponse, ConsulResponse> {
        match api::json::to_writer(&mut self.out, value, self.pretty) {
            Ok(()) => Ok(ConsulResponse { status: 200, body: Body::Json }),
            Err(error) => Err(ConsulResponse::text(500, error.to_string())),
        }
    }
}

/// A list that makes its items while it is serialized, and so can be serialized once.
pub(crate) struct Items<'a, T = Value>(Cell<Option<Box<dyn Iterator<Item = T> + 'a>>>);

impl<'a, T> Items<'a, T> {
    pub(crate) fn new(items: impl Iterator<Item = T> + 'a) -> Self {
        Items(Cell::new(Some(Box::new(items))))
    }
}

impl<T: Serialize> Serialize for Items<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.take().into_iter().flatten())
    }
}
