//! The JSON of the events that were sent last, so that each is encoded once for all streams.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use parking_lot::Mutex;
use runtime::metrics::Events;

static ENCODED: Events = Events::new("nomad.http.events.encoded");

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct EventKey {
    /// The sequence number of the command.
    pub(crate) command: u64,
    /// The place among the command's events.
    pub(crate) place: usize,
    /// Only a management token sees the lock of a variable. All other events are the same for each stream.
    pub(crate) shows_lock: bool,
}

pub(crate) struct EncodedEvents(Mutex<Kept>);

#[derive(Default)]
struct Kept {
    texts: HashMap<EventKey, Arc<OnceLock<Bytes>>>,
    /// With their lengths.
    oldest_first: VecDeque<(EventKey, usize)>,
    bytes: usize,
    bytes_max: usize,
}

impl EncodedEvents {
    /// The oldest entries go beyond this many bytes. The two newest stay, whatever their size.
    pub(crate) fn new(bytes_max: usize) -> Self {
        EncodedEvents(Mutex::new(Kept { bytes_max, ..Kept::default() }))
    }

    /// The kept text, or else that of `encode`. It blocks while another thread encodes the same event.
    pub(crate) fn get(&self, key: EventKey, encode: impl FnOnce() -> Bytes) -> Bytes {
        let place = self.0.lock().texts.entry(key).or_default().clone();
        let first = || {
            ENCODED.add(1);
            let text = encode();
            self.0.lock().count(key, text.len());
            text
        };
        place.get_or_init(first).clone()
    }
}

impl Kept {
    fn count(&mut self, key: EventKey, length: usize) {
        self.oldest_first.push_back((key, length));
        self.bytes += length;
        while self.bytes > self.bytes_max
            && self.oldest_first.len() > 2
            && let Some((oldest, length)) = self.oldest_first.pop_front()
        {
            self.texts.remove(&oldest);
            self.bytes -= length;
        }
    }
}
