//! Enables huge pages once a server has grown large, so that a small server stays small.

use std::time::Duration;

use tokio_util::sync::CancellationToken;

const EVERY: Duration = Duration::from_millis(250);
/// Huge pages are requested at this size and after each further step, since the allocator may have mapped a new area.
const STEP: u64 = 64 << 20;
/// Minimum size of an area: smaller than the allocator's mappings, larger than a thread's stack.
const AREA: usize = 64 << 20;

/// Monitors the memory use of this process until `end` is cancelled.
pub(super) async fn watch(end: CancellationToken) {
    let mut next = STEP;
    while end.run_until_cancelled(tokio::time::sleep(EVERY)).await.is_some() {
        let allowed = memory::resident().and_then(|resident| {
            if resident >= next {
                next = resident + STEP;
                memory::allow_huge_pages(AREA)?;
            }
            Ok(())
        });
        if let Err(error) = allowed {
            tracing::debug!(%error, "cannot enable huge pages");
            return;
        }
    }
}
