//! Notices when tasks write. A silent task costs nothing, because the kernel tells of each change.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use model::AllocId;
use parking_lot::Mutex;
use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};
use tokio::time::sleep;

use crate::{Shipper, Task};

/// Between two looks. It is also how exact the time of a line is.
const PAUSE: Duration = Duration::from_millis(200);

pub(crate) struct Watcher {
    kernel: Option<OwnedFd>,
    watches: Mutex<BTreeMap<i32, AllocId>>,
    must_poll: AtomicBool,
    is_stopped: AtomicBool,
}

impl Watcher {
    pub(crate) fn new() -> Watcher {
        let kernel = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).ok();
        Watcher { kernel, watches: Mutex::default(), must_poll: false.into(), is_stopped: false.into() }
    }

    pub(crate) fn add(&self, task: &Task) {
        let (dir, flags) = (
            task.root.task(&task.name).logs,
            WatchFlags::MODIFY | WatchFlags::CREATE | WatchFlags::DONT_FOLLOW,
        );
        if let Some(watch) =
            self.kernel.as_ref().and_then(|kernel| inotify::add_watch(kernel, &dir, flags).ok())
        {
            self.watches.lock().insert(watch, task.alloc);
        } else if !self.must_poll.swap(true, Relaxed) {
            tracing::warn!(
                ?dir,
                "the kernel does not watch the logs, so they are polled; see the limits in fs.inotify"
            );
        }
    }

    /// The kernel's watch ends with the directory.
    pub(crate) fn remove(&self, alloc: AllocId) {
        self.watches.lock().retain(|_, of| *of != alloc);
    }

    pub(crate) fn stop(&self) {
        self.is_stopped.store(true, Relaxed);
    }

    /// `None` if the kernel has lost count, or does not watch all.
    fn changed(&self) -> Option<BTreeSet<AllocId>> {
        let kernel = self.kernel.as_ref().filter(|_| !self.must_poll.load(Relaxed))?;
        let (mut buffer, mut allocs, mut is_whole) =
            ([MaybeUninit::uninit(); 4 << 10], BTreeSet::new(), true);
        let mut events = inotify::Reader::new(kernel, &mut buffer);
        while let Ok(event) = events.next() {
            is_whole &= !event.events().contains(ReadFlags::QUEUE_OVERFLOW);
            allocs.extend(self.watches.lock().get(&event.wd()).copied());
        }
        is_whole.then_some(allocs)
    }
}

pub(crate) async fn run(shipper: Arc<Shipper>) {
    loop {
        sleep(PAUSE).await;
        if shipper.watcher.is_stopped.load(Relaxed) {
            return;
        }
        let streams = match shipper.watcher.changed() {
            Some(allocs) => allocs.into_iter().flat_map(|alloc| shipper.streams_of(alloc)).collect(),
            None => shipper.streams(),
        };
        if !streams.is_empty() {
            runtime::blocking::in_place(|| shipper.look(&streams));
        }
    }
}
