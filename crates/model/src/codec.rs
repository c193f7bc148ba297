//! The encoding of model types and commands: MessagePack with named fields. The log, the tables, snapshots and the
//! agent protocol all use it (`docs/internals/storage.md`).
//!
//! Field names are frozen once released. A new field needs a default, and old readers skip unknown names. Default
//! values are omitted, so every struct has `#[serde(default)]`, and its `Default` must be false, 0, empty or `None`
//! throughout.

mod blank;
mod output;
mod reader;
mod token;
mod writer;

use std::cell::Cell;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};

use self::output::Output;

/// A thread keeps no larger buffer.
const BUFFER_BYTES_MAX: usize = 32 << 10;

thread_local! {
    /// A value is written here and then copied once. A new vector would be copied each time that it grows.
    static BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// The bytes are not a valid encoding of the expected type.
#[derive(Debug, thiserror::Error)]
#[error("cannot decode {what}: {source}")]
pub struct CodecError {
    what: &'static str,
    source: token::ReadError,
}

/// SHA-256. Equal values have equal encodings, and therefore equal digests.
pub fn digest(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let mut output = Output { buffer: BUFFER.take(), length: 0 };
    value
        .serialize(writer::Writer { to: &mut output })
        .expect("model types are representable in MessagePack, and writing to a Vec cannot fail");
    finished(output)
}

fn finished(Output { mut buffer, length }: Output) -> Vec<u8> {
    if buffer.capacity() > BUFFER_BYTES_MAX {
        buffer.truncate(length);
        return buffer;
    }
    let bytes = buffer[..length].to_vec();
    BUFFER.set(buffer);
    bytes
}

/// Decodes what [`encode`] wrote, now or in an older version.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    T::deserialize(&mut reader::Reader::new(bytes))
        .map_err(|source| CodecError { what: std::any::type_name::<T>(), source })
}

/// Has the decoders of the types that both servers and client agents read compiled in this crate. The compiler makes a
/// copy of generic code in each crate that uses it, unless a crate below has that copy already.
#[doc(hidden)]
pub static DECODERS: &[fn(&[u8]) -> bool] = &[
    decodes::<crate::Allocation>,
    decodes::<crate::AllocUpdate>,
    decodes::<crate::Job>,
    decodes::<crate::Node>,
    decodes::<crate::takeover::Inventory>,
];

fn decodes<T: DeserializeOwned>(bytes: &[u8]) -> bool {
    decode::<T>(bytes).is_ok()
}
