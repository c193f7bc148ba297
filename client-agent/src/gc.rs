//! Removes the directories of ended allocations, oldest first, while the node has too many or its disk is too full.
//!
//! The servers keep their record of such an allocation; its logs and files are gone.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use model::AllocId;
use nix::sys::statvfs::statvfs;
use tokio::sync::oneshot;

use crate::alloc::command::AllocCommand;
use crate::alloc::means::AllocMeans;
use crate::clock::now_ns;
use crate::directory::Listing;

/// Pause between two looks when `gc_interval` is 0.
const USUAL_INTERVAL: Duration = Duration::from_secs(60);
/// Longest time that an allocation is left alone after its end, to give up its network.
const SETTLING: Duration = Duration::from_secs(10);
/// How long a `sticky` or `migrate` disk waits for its successor: the longest usual delay of a rescheduling.
const HANDOVER: Duration = Duration::from_secs(60 * 60);

/// The keys `client.gc_*`.
#[derive(Debug, Clone, Copy)]
pub struct GcLimits {
    /// Pause between two looks.
    pub interval: Duration,
    /// Allocations of the node, running ones included; 0 for no limit.
    pub max_allocs: usize,
    /// Use of the disk that allocations are on; 0 for no limit.
    pub disk_percent: f64,
    /// Use of its inodes; 0 for no limit.
    pub inode_percent: f64,
    /// Allocations that are removed at the same time.
    pub at_once: usize,
}

/// Looks at every interval, for ever.
pub(crate) async fn watch(means: Arc<AllocMeans>, limits: GcLimits) {
    let interval = if limits.interval.is_zero() { USUAL_INTERVAL } else { limits.interval };
    loop {
        tokio::time::sleep(interval).await;
        let mut ended = means.directory.all();
        let mut count = ended.len();
        ended.retain(|(_, listing)| may_go(listing, interval.min(SETTLING)));
        ended.sort_by_cached_key(|(_, listing)| ended_at_ns(listing));
        while !ended.is_empty()
            && let Some((key, excess)) = limits.exceeded(count, &means.alloc_dir)
        {
            let batch = excess.min(limits.at_once).clamp(1, ended.len());
            let removals: Vec<_> =
                ended.drain(..batch).map(|(id, listing)| remove(id, listing, key)).collect();
            futures::future::join_all(removals).await;
            count -= batch;
        }
    }
}

impl GcLimits {
    /// The key of a limit that is exceeded, and how many allocations may have to go for it.
    fn exceeded(&self, allocs: usize, dir: &Path) -> Option<(&'static str, usize)> {
        if (1..allocs).contains(&self.max_allocs) {
            return Some(("gc_max_allocs", allocs - self.max_allocs));
        }
        let disk = statvfs(dir).ok()?;
        let over = |used: u64, free: u64, limit: f64| {
            limit > 0.0 && used as f64 * 100.0 > limit * (used as f64 + free as f64)
        };
        if over(disk.blocks().saturating_sub(disk.blocks_free()), disk.blocks_available(), self.disk_percent)
        {
            return Some(("gc_disk_usage_threshold", allocs));
        }
        let inodes = disk.files().saturating_sub(disk.files_free());
        over(inodes, disk.files_free(), self.inode_percent).then_some(("gc_inode_usage_threshold", allocs))
    }
}

fn may_go(listing: &Listing, settling: Duration) -> bool {
    let alloc = listing.alloc.borrow().clone();
    let handed_on =
        alloc.group().is_some_and(|group| group.ephemeral_disk.sticky || group.ephemeral_disk.migrate);
    let ended = listing.update.borrow().client_status.terminal();
    let since = Duration::from_nanos(now_ns().abs_diff(ended_at_ns(listing)));
    ended && since >= if handed_on { HANDOVER } else { settling }
}

fn ended_at_ns(listing: &Listing) -> i64 {
    listing.update.borrow().task_states.values().map(|task| task.finished_at_ns).max().unwrap_or(0)
}

async fn remove(id: AllocId, listing: Arc<Listing>, limit: &str) {
    let (reply, answer) = oneshot::channel();
    // An allocation that the servers have forgotten meanwhile removes itself, and drops the question.
    let _ = listing.commands.send(AllocCommand::Collect(reply)).await;
    match answer.await {
        Ok(Ok(())) => tracing::info!(alloc = %id, limit, "the files of an ended allocation are removed"),
        Ok(Err(error)) => tracing::warn!(alloc = %id, error, "cannot remove an ended allocation"),
        Err(_dropped) => {}
    }
}
