//! A team's access to the budget, through which every response is built.

use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;

use super::held::Reservation;
use super::{AnswerMemory, CountedBuffer, CountedText, Held, LazyJson, Purpose, SMALL};
use crate::access::Team;
use crate::error::ApiError;
use crate::message::Response;

/// Its methods fail with 429 if the budget has no room now, and with 400 if it never has.
#[derive(Clone)]
pub struct Account {
    memory: Option<Arc<AnswerMemory>>,
    team: Team,
}

impl Account {
    /// For what must not be refused, such as the response to a write.
    pub const UNCOUNTED: Account = Account { memory: None, team: Team::Everyone };

    pub fn new(memory: &Arc<AnswerMemory>, team: Team) -> Self {
        Account { memory: Some(memory.clone()), team }
    }

    pub fn team(&self) -> &Team {
        &self.team
    }

    /// The length of the largest text that can ever be held.
    pub fn largest_text(&self) -> usize {
        self.memory.as_ref().map_or(usize::MAX, |memory| memory.largest(&self.team, Purpose::Text))
    }

    pub fn reserve(&self, purpose: Purpose, size: usize) -> Result<Option<Held>, ApiError> {
        self.empty_reservation(purpose).map(|reservation| reservation.hold(size)).transpose()
    }

    /// Counts a text that exists already, once for all who hold it.
    pub fn hold(&self, bytes: Bytes) -> Result<CountedText, ApiError> {
        let memory = self.memory.as_ref().filter(|_| bytes.len() > SMALL);
        let held = memory.map(|memory| Held::shared(memory, &self.team, &bytes)).transpose()?;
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
        Some(Reservation::empty(self.memory.as_ref()?, &self.team, purpose))
    }
}
