//! A text that counts in the budget while it is written, so that its size needs no estimate.

use std::io;

use bytes::Bytes;
use serde::Serialize;

use super::held::Reservation;
use super::{Account, Held, Purpose, SMALL, keeping};
use crate::requests::error::ApiError;
use crate::requests::message::Response;

/// The allocator gives a block of this size back to the system on its own.
const CHUNK_MAX: usize = 1 << 20;

/// Reserves memory before it grows. It grows by chunks, because a vector that moves is in memory twice.
pub struct CountedBuffer<'a> {
    account: &'a Account,
    full_chunks: Vec<Vec<u8>>,
    full_length: usize,
    last_chunk: Vec<u8>,
    /// The length up to which the last chunk may grow.
    allowed: usize,
    reservation: Option<Reservation>,
    /// Why a write has failed. The interface of a writer cannot carry that.
    refusal: Option<ApiError>,
}

/// A text with its reservation, which a short one does not need.
pub struct CountedText {
    pub bytes: Bytes,
    pub held: Option<Held>,
}

impl<'a> CountedBuffer<'a> {
    pub fn new(account: &'a Account) -> Self {
        CountedBuffer {
            account,
            full_chunks: Vec::new(),
            full_length: 0,
            last_chunk: Vec::with_capacity(512),
            allowed: SMALL,
            reservation: None,
            refusal: None,
        }
    }

    pub fn length(&self) -> usize {
        self.full_length + self.last_chunk.len()
    }

    pub fn push(&mut self, bytes: &[u8]) -> Result<(), ApiError> {
        io::Write::write_all(self, bytes).map_err(|error| self.failure(&error))
    }

    pub fn push_json(&mut self, value: &impl Serialize, pretty: bool) -> Result<(), ApiError> {
        api::json::to_writer(self, value, pretty).map_err(|error| self.failure(&error))
    }

    /// Adds an item to a buffer that holds a list without its brackets.
    pub fn push_item(&mut self, value: &impl Serialize) -> Result<(), ApiError> {
        if self.length() > 0 {
            self.push(b",")?;
        }
        self.push_json(value, false)
    }

    /// Fails if any write has been refused.
    pub fn finish(self) -> Result<CountedText, ApiError> {
        let length = self.length();
        if let Some(refusal) = self.refusal {
            return Err(refusal);
        }
        if self.full_chunks.is_empty() {
            return Ok(CountedText { bytes: self.last_chunk.into(), held: None });
        }
        // The new block takes memory only as it is filled, and each chunk is freed when it has been copied.
        let mut whole = Vec::with_capacity(length);
        for chunk in self.full_chunks.into_iter().chain([self.last_chunk]) {
            whole.extend_from_slice(&chunk);
        }
        let held = self.reservation.map(|reservation| reservation.hold(length)).transpose()?;
        Ok(CountedText { bytes: whole.into(), held })
    }

    fn failure(&self, error: &dyn std::error::Error) -> ApiError {
        self.refusal.clone().unwrap_or_else(|| ApiError::Internal(format!("encoding the answer: {error}")))
    }

    /// For bytes that do not fit into the last chunk's capacity, which never exceeds what is allowed.
    #[cold]
    fn grow_and_write(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let length = self.last_chunk.len();
        let capacity = (length + bytes.len()).next_power_of_two().min(self.allowed);
        self.last_chunk.reserve_exact(capacity - length);
        let room = self.allowed - length;
        if bytes.len() > room {
            self.last_chunk.extend_from_slice(&bytes[..room]);
            bytes = &bytes[room..];
            self.begin_chunk(bytes.len())?;
        }
        self.last_chunk.extend_from_slice(bytes);
        Ok(())
    }

    fn begin_chunk(&mut self, needed: usize) -> io::Result<()> {
        let length = self.length();
        let until_largest = self.account.largest_text().saturating_sub(length);
        let size = length.min(CHUNK_MAX).min(until_largest).max(needed);
        self.reservation = self.reservation.take().or_else(|| self.account.empty_reservation(Purpose::Text));
        if let Some(Err(refusal)) = self.reservation.as_mut().map(|own| own.resize(length + size)) {
            self.refusal = Some(refusal);
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        self.full_chunks.push(std::mem::replace(&mut self.last_chunk, Vec::with_capacity(size)));
        self.full_length = length;
        self.allowed = size;
        Ok(())
    }
}

impl io::Write for CountedBuffer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    // An encoder writes each quote and comma on its own.
    #[inline(always)]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        if bytes.len() > self.last_chunk.capacity() - self.last_chunk.len() {
            return self.grow_and_write(bytes);
        }
        match bytes {
            [byte] => self.last_chunk.push(*byte),
            _ => self.last_chunk.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl CountedText {
    /// The reservation goes with the response.
    pub fn into_json_response(self) -> Response {
        Response { held: self.held, ..Response::of_json(self.bytes) }
    }

    /// The reservation ends with the last slice of the bytes.
    pub fn into_bytes(self) -> Bytes {
        match self.held {
            Some(held) => keeping(self.bytes, held),
            None => self.bytes,
        }
    }
}
