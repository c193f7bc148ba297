//! Shared state for the web interface's live updates. `http/handlers/ui/rooms.rs` works on it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use state::State;
use tokio::sync::{Notify, watch};
use ui::Overview;
use ui::changes::Parts;

/// How long the overview is kept after its last use. It holds on to a snapshot, and so to objects that are long gone.
pub const OVERVIEW_LIFETIME: Duration = Duration::from_secs(600);

/// A page's URL and the secret of its viewers' token.
pub(crate) type RoomKey = (String, String);

#[derive(Default)]
pub struct OpenPages {
    overview: Arc<KeptOverview>,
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

#[derive(Default)]
struct KeptOverview {
    last: Mutex<Option<Overview>>,
    used: Notify,
}

impl OpenPages {
    /// The overview of this snapshot, made from that of the last page. The first one reads every job, and blocks others.
    pub fn overview(&self, state: &State) -> Overview {
        let mut last = self.overview.last.lock();
        if last.is_none() {
            runtime::task::spawn(self.overview.clone().drop_when_unused());
        }
        self.overview.used.notify_one();
        let overview = last.take().unwrap_or_default().moved_to(state);
        last.insert(overview).clone()
    }

    /// True while the overview of the last page is kept.
    pub fn has_overview(&self) -> bool {
        self.overview.last.lock().is_some()
    }
}

impl KeptOverview {
    async fn drop_when_unused(self: Arc<Self>) {
        while tokio::time::timeout(OVERVIEW_LIFETIME, self.used.notified()).await.is_ok() {}
        self.last.lock().take();
    }
}
