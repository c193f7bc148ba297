//! A body that counts in the budget while it is written, so that its size needs no estimate.

use std::io;
use std::sync::Arc;

use super::{AnswerMemory, Held, SMALL};
use crate::access::Caller;
use crate::error::ApiError;
use crate::message::Response;

/// Reserves memory before it grows. When it gets none, a write fails and [`CountedBuffer::check`] has the reason.
pub struct CountedBuffer<'a> {
    memory: &'a Arc<AnswerMemory>,
    caller: &'a Caller,
    bytes: Vec<u8>,
    /// The length up to which it may grow without asking.
    allowed: usize,
    held: Option<Held>,
    refusal: Option<ApiError>,
}

impl<'a> CountedBuffer<'a> {
    pub fn new(memory: &'a Arc<AnswerMemory>, caller: &'a Caller) -> Self {
        CountedBuffer { memory, caller, bytes: Vec::new(), allowed: SMALL, held: None, refusal: None }
    }

    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// # Errors
    /// 429 if the budget has no room now, and 400 if it never has.
    pub fn check(&mut self) -> Result<(), ApiError> {
        self.refusal.take().map_or(Ok(()), Err)
    }

    /// The reservation goes with the response.
    pub fn into_json_response(self) -> Response {
        Response { held: self.held, ..Response::of_json(self.bytes.into()) }
    }

    fn grow(&mut self, needed: usize) -> Result<(), ApiError> {
        // A body that moves in order to grow is in memory twice.
        let most = self.memory.total() / 2;
        if needed > most {
            return Err(ApiError::BadRequest(format!(
                "the response would be larger than {} MiB; ask for less, or raise limits.http_answer_memory_mb",
                most >> 20
            )));
        }
        let allowed = (needed + needed / 2).min(most);
        // Otherwise the old and the new reservation would both have to fit.
        self.held = None;
        self.held = Some(self.memory.reserve(&self.caller.team(), allowed)?);
        self.bytes.reserve_exact(allowed - self.bytes.len());
        self.allowed = allowed;
        Ok(())
    }
}

impl io::Write for CountedBuffer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let needed = self.bytes.len() + bytes.len();
        if needed > self.allowed
            && let Err(refusal) = self.grow(needed)
        {
            self.refusal = Some(refusal);
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
