//! Tells whether a response has changed, without keeping its text.

use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher, RandomState};
use std::io;

use catalog::ConsulResponse;

pub(super) struct Digest {
    hasher: DefaultHasher,
    bytes_left: usize,
}

impl Digest {
    /// Writing fails beyond `bytes_max`, because a longer response could never be sent.
    pub(super) fn new(keys: &RandomState, bytes_max: usize) -> Self {
        Digest { hasher: keys.build_hasher(), bytes_left: bytes_max }
    }

    pub(super) fn finish(mut self, rest: &ConsulResponse) -> u64 {
        rest.hash(&mut self.hasher);
        self.hasher.finish()
    }
}

impl io::Write for Digest {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes_left = self.bytes_left.checked_sub(bytes.len()).ok_or(io::ErrorKind::OutOfMemory)?;
        self.hasher.write(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
