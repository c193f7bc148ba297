//! Says when a task of a group that keeps data writes files into a volume of its image, which the next update deletes.

use std::sync::Arc;
use std::time::Duration;

use drivers::TaskHandle;
use futures::stream::{self, BoxStream, StreamExt};
use model::{Allocation, EventKind, TaskEvent, TaskState};
use tokio::time::Instant;

use super::event;
use crate::clock::now_ns;

/// Most tasks write their first file right after their start, so the pause grows with the task's age.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_mins(1);
const AGE_PER_PAUSE: u32 = 4;
/// The pause is at least this many times as long as the search.
const IDLE_FACTOR: u32 = 50;

struct Watch {
    handle: Arc<dyn TaskHandle>,
    began: Instant,
    /// Older files have come with the image.
    since_ns: i64,
    written: Vec<String>,
    unwritten: Vec<String>,
}

/// An event for each further path with files. Each names all such paths.
pub(crate) fn follow(
    alloc: &Arc<Allocation>,
    state: &TaskState,
    handle: &Arc<dyn TaskHandle>,
) -> BoxStream<'static, TaskEvent> {
    let keeps_data = alloc
        .group()
        .is_some_and(|group| group.data().iter().any(|data| data.is_written && !group.is_cache(data.store)));
    if !keeps_data {
        return stream::empty().boxed();
    }
    let (alloc, handle) = (Arc::clone(alloc), Arc::clone(handle));
    let written = Vec::from_iter(state.unkept_paths().map(str::to_owned));
    let since_ns = state.events.iter().map(|event| event.time_ns).fold(state.steady_since_ns(), i64::min);
    let watch = async move {
        let mut unwritten = handle.unkept_paths().await;
        unwritten.retain(|path| {
            !written.contains(path) && !alloc.group().is_some_and(|group| group.calls_cache(path))
        });
        Watch { handle, began: Instant::now(), since_ns, written, unwritten }
    };
    stream::once(watch).flat_map(|watch| stream::unfold(watch, Watch::next)).fuse().boxed()
}

impl Watch {
    async fn next(mut self) -> Option<(TaskEvent, Watch)> {
        let (known, mut took) = (self.written.len(), Duration::ZERO);
        while self.written.len() == known {
            self.unwritten.first()?;
            let usual = (self.began.elapsed() / AGE_PER_PAUSE).clamp(PAUSE_MIN, PAUSE_MAX);
            tokio::time::sleep(usual.max(took * IDLE_FACTOR)).await;
            let look = Instant::now();
            for path in std::mem::take(&mut self.unwritten) {
                let is_written = self.handle.has_new_file(&path, self.since_ns).await;
                if is_written { &mut self.written } else { &mut self.unwritten }.push(path);
            }
            took = look.elapsed();
        }
        let text = format!(
            "The task has written files to {}, where the job mounts no volume",
            self.written.join(" and ")
        );
        let mut event = event::told(EventKind::Driver, now_ns(), &text);
        event.details.insert(TaskEvent::UNKEPT_PATHS.to_owned(), self.written.join("\n"));
        Some((event, self))
    }
}
