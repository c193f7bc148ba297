//! A request's access to the budget, through which its response is built.

use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;

use super::held::{Holder, Reservation};
use super::{AnswerMemory, CountedBuffer, CountedText, Held, LazyJson, Purpose, SMALL};
use crate::requests::error::ApiError;
use crate::requests::message::Response;
use crate::requests::team::Team;

/// Its methods fail with 429 if the budget has no room now, and with 400 if it never has.
#[derive(Clone)]
pub struct Account(Option<Arc<Holder>>);

impl Account {
    /// For what must not be refused, such as the response to a write.
    pub const UNCOUNTED: Account = Account(None);

    pub fn new(memory: &Arc<AnswerMemory>, team: Team) -> Self {
        Account(Some(Arc::new(Holder { memory: memory.clone(), team, bytes: 0.into() })))
    }

    pub fn team(&self) -> &Team {
        self.0.as_ref().map_or(&Team::Everyone, |holder| &holder.team)
    }

    /// The length of the largest text that can ever be held.
    pub fn largest_text(&self) -> usize {
        self.0.as_ref().map_or(usize::MAX, |holder| holder.memory.largest(&holder.team, Purpose::Text))
    }

    pub fn reserve(&self, purpose: Purpose, size: usize) -> Result<Option<Held>, ApiError> {
        self.empty_reservation(purpose).map(|reservation| reservation.hold(size)).transpose()
    }

    /// Counts a text that exists already, once for all who hold it.
    pub fn hold(&self, bytes: Bytes) -> Result<CountedText, ApiError> {
        let holder = self.0.as_ref().filter(|_| bytes.len() > SMALL);
        let held = holder.map(|holder| Held::shared(holder, &bytes)).transpose()?;
        Ok(CountedText { bytes, held })
    }

    /// Compact JSON.
    pub fn encode(&self, value: &impl Serialize) -> Result<CountedText, ApiError> {
        let mut buffer = CountedBuffer::new(self);
        buffer.push_json(value, false)?;
        buffer.finish()
    }

    /// The same, as a part of a larger document.
    pub fn part(&self, value: &impl Serialize) -> Result<LazyJson, ApiError> {
        self.encode(value).map(LazyJson::from)
    }

    /// A response with JSON that is compact or indented, or else the refusal.
    pub fn respond(&self, value: &impl Serialize, pretty: bool) -> Response {
        let mut buffer = CountedBuffer::new(self);
        let text = buffer.push_json(value, pretty).and_then(|()| buffer.finish());
        text.map_or_else(ApiError::into_response, CountedText::into_json_response)
    }

    pub(super) fn empty_reservation(&self, purpose: Purpose) -> Option<Reservation> {
        Some(Reservation::empty(self.0.as_ref()?, purpose))
    }
}
