//! Removes the directories of ended allocations, oldest first, while the node has too many or its disk is too full.
//!
//! The servers keep their record of such an allocation; its logs and files are gone. A sticky disk with files stays until
//! the servers collect that record, because only they know whether a successor is still to come.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::job::Directory;
use model::{Allocation, ClientStatus, EventKind, TaskState};
use nix::sys::statvfs::statvfs;
use sorting::SliceOrder;
use tokio::sync::oneshot;
use workdir::AllocDir;

use crate::alloc::command::AllocCommand;
use crate::alloc::context::AllocContext;
use crate::alloc::registry::Listing;
use crate::alloc::sticky_disk;
use crate::clock::now_ns;
use crate::options::GcLimits;

/// Used when `gc_interval` is 0.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum delay after an allocation ends, to let it release its network.
const SETTLING: Duration = Duration::from_secs(10);
/// How long any other `sticky` or `migrate` disk waits for a successor: the longest usual delay of a rescheduling.
const HANDOVER: Duration = Duration::from_secs(60 * 60);

/// Collects at every interval. Never returns.
pub(crate) async fn watch(context: Arc<AllocContext>, limits: GcLimits) {
    let interval = if limits.interval.is_zero() { DEFAULT_INTERVAL } else { limits.interval };
    loop {
        tokio::time::sleep(interval).await;
        let mut ended = context.registry.all();
        let mut count = ended.len();
        let kept = ended.extract_if(.., |(_, listing)| keeps_data(&context.alloc_dir, listing)).count();
        ended.retain(|(_, listing)| may_go(listing, interval.min(SETTLING)));
        // Output that a log sink still lacks goes last, and only for room on the disk.
        if limits.exceeded(0, &context.alloc_dir).is_none() {
            ended.retain(|(id, _)| context.has_shipped(*id));
        }
        ended.order_by_cached_key(|(id, listing)| (!context.has_shipped(*id), ended_at_ns(listing)));
        while !ended.is_empty()
            && let Some((key, excess)) = limits.exceeded(count, &context.alloc_dir)
        {
            let batch = excess.min(limits.at_once).clamp(1, ended.len());
            let removals: Vec<_> = ended.drain(..batch).map(|(_, listing)| remove(listing, key)).collect();
            futures::future::join_all(removals).await;
            count -= batch;
        }
        let is_short = limits.exceeded(0, &context.alloc_dir).is_some();
        context.tasks.node.disks_in_the_way.store(if is_short { kept } else { 0 }, Ordering::Relaxed);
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

/// True for an allocation that has ended with files on a disk which a successor may still take over.
pub(crate) fn keeps_data(alloc_dir: &Path, listing: &Listing) -> bool {
    let alloc = listing.alloc.borrow().clone();
    let update = listing.update.borrow().clone();
    let goes_on = match update.client_status {
        _ if !alloc.job.kind.runs_to_completion() => true,
        ClientStatus::Failed => is_tried_again(&alloc),
        // Batch work that has come to its own end has no further attempt.
        _ => !alloc.group().into_iter().flat_map(|group| &group.tasks).any(|task| {
            task.lifecycle.is_none() && update.task_states.get(&task.name).is_some_and(has_ended_unasked)
        }),
    };
    alloc.kept_directories().any(|kept| kept == Directory::Disk)
        && goes_on
        && update.client_status.terminal()
        && update.found_files.as_ref().is_none_or(|found| found.contains(&Directory::Disk))
        && sticky_disk::has_data(&AllocDir::of(alloc_dir, alloc.id), &alloc)
}

fn is_tried_again(alloc: &Allocation) -> bool {
    let policy = alloc.group().and_then(|group| group.reschedule_policy.as_ref());
    policy.is_some_and(|policy| policy.unlimited || policy.attempts > alloc.reschedule_events.len() as i64)
}

fn has_ended_unasked(task: &TaskState) -> bool {
    task.has_begun() && !task.events.iter().any(|event| event.kind == EventKind::Killing)
}

fn may_go(listing: &Listing, settling: Duration) -> bool {
    let handed_on = listing.alloc.borrow().has_lasting_disk();
    let ended = listing.update.borrow().client_status.terminal();
    let since = Duration::from_nanos(now_ns().abs_diff(ended_at_ns(listing)));
    ended && since >= if handed_on { HANDOVER } else { settling }
}

fn ended_at_ns(listing: &Listing) -> i64 {
    listing.update.borrow().task_states.values().map(|task| task.finished_at_ns).max().unwrap_or(0)
}

async fn remove(listing: Arc<Listing>, limit: &str) {
    let (reply, answer) = oneshot::channel();
    // If the allocation is already being removed, the reply channel is dropped.
    let _ = listing.commands.send(AllocCommand::Collect(reply)).await;
    match answer.await {
        Ok(Ok(())) => log_alloc!(info, listing.alloc.borrow().clone(), limit, "garbage-collected allocation"),
        Ok(Err(error)) => {
            log_alloc!(warn, listing.alloc.borrow().clone(), error, "cannot garbage-collect the allocation")
        }
        Err(_dropped) => {}
    }
}
