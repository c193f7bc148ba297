//! What the open pages of the web interface share within one server. `http/ui/rooms.rs` works on it.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use tokio::sync::watch;
use ui::changes::Parts;

/// A page's URL and the secret of its viewers' token.
pub(crate) type RoomKey = (String, String);

#[derive(Default)]
pub(crate) struct OpenPages {
    pub(crate) overview: ui::Overview,
    pub(crate) rooms: Mutex<BTreeMap<RoomKey, watch::Sender<Arc<Rendering>>>>,
    /// Rooms queue here before they render.
    pub(crate) turn: tokio::sync::Mutex<()>,
    /// Rendering time that no room has rested for yet.
    pub(crate) worked_ns: AtomicU64,
}

/// One state of a page.
#[derive(Default)]
pub(crate) struct Rendering {
    /// Counts a room's renderings from 1.
    pub(crate) number: u64,
    pub(crate) parts: Parts,
    /// The patch from the rendering before.
    pub(crate) patch: Bytes,
}
