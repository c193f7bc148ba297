//! The encodings of the jobs that were sent last. A job's allocations go to many nodes at about the same time.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use model::Job;
use model::codec::encode;
use parking_lot::Mutex;

/// With more than this, all are forgotten.
const BYTES_MAX: usize = 4 << 20;

#[derive(Default)]
pub struct EncodedJobs(Mutex<Kept>);

#[derive(Default)]
struct Kept {
    /// By the job's address. The weak pointer keeps that address from being used again.
    by_address: BTreeMap<usize, (Weak<Job>, Bytes)>,
    bytes: usize,
}

impl EncodedJobs {
    pub fn of(&self, job: &Arc<Job>) -> Bytes {
        let address = Arc::as_ptr(job).addr();
        if let Some((_, encoded)) = self.0.lock().by_address.get(&address) {
            return encoded.clone();
        }
        let encoded = Bytes::from(encode(&**job));
        let mut kept = self.0.lock();
        if kept.bytes > BYTES_MAX {
            *kept = Kept::default();
        }
        kept.bytes += encoded.len() + size_of::<Job>();
        kept.by_address.insert(address, (Arc::downgrade(job), encoded.clone()));
        encoded
    }

    /// How many encodings are kept.
    pub fn count(&self) -> usize {
        self.0.lock().by_address.len()
    }
}
