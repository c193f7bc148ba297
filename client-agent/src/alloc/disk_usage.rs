//! Adds a task event when an allocation exceeds its `ephemeral_disk.size`. The size is only a scheduling input, so no
//! task is killed.

use std::collections::BTreeSet;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::AllocId;
use workdir::AllocDir;

use super::command::AllocCommand;
use crate::alloc::registry::{AllocRegistry, Listing};
use crate::clock::now_ns;
use crate::task::event;

/// The scan of one allocation stops after this many files.
const FILES_MAX: usize = 1_000_000;
/// After a scan, the watcher sleeps this many times the scan's duration.
const IDLE_FACTOR: u32 = 20;
const MIB: u64 = 1 << 20;

/// Scans the running allocations one at a time, forever.
pub(crate) async fn watch(registry: Arc<AllocRegistry>, pause: Duration) {
    let mut warned = BTreeSet::new();
    loop {
        tokio::time::sleep(pause).await;
        let listings = registry.all();
        warned.retain(|id| listings.iter().any(|(known, _)| known == id));
        for (id, listing) in listings {
            let begun = Instant::now();
            check(id, &listing, &mut warned).await;
            tokio::time::sleep(begun.elapsed() * IDLE_FACTOR).await;
        }
    }
}

/// Warns once each time the usage rises above the limit.
async fn check(id: AllocId, listing: &Listing, warned: &mut BTreeSet<AllocId>) {
    let limit_mb = listing.alloc.borrow().group().map_or(0, |group| group.ephemeral_disk.size_mb);
    let limit_mb = u64::try_from(limit_mb).unwrap_or(0);
    if limit_mb == 0 || listing.update.borrow().client_status.terminal() {
        return;
    }
    let root = listing.root.clone();
    let used_mb = runtime::task::spawn_blocking(move || used_bytes(&root)).await.unwrap_or(0) / MIB;
    if used_mb <= limit_mb {
        warned.remove(&id);
    } else if warned.insert(id) {
        let why =
            format!("The group has written {used_mb} MB, more than its ephemeral_disk.size of {limit_mb} MB");
        log_alloc!(warn, listing.alloc.borrow().clone(), why, "allocation exceeds its ephemeral disk size");
        // The send fails only if the allocation is being removed.
        let _ = listing.commands.send(AllocCommand::Note(event::disk(now_ns(), &why))).await;
    }
}

/// Disk usage of an allocation, excluding other mounted file systems.
fn used_bytes(root: &AllocDir) -> u64 {
    let (mut used, mut files) = (0_u64, 0);
    let mut count = || {
        let tree = root.open()?;
        let device = tree.find("")?.metadata().dev();
        tree.walk(Path::new(""), &mut |_, found| {
            let own = found.metadata().dev() == device;
            // `blocks` always counts 512 bytes, and excludes holes in sparse files.
            used = used.saturating_add(if own { found.metadata().blocks().saturating_mul(512) } else { 0 });
            files += 1;
            if files > FILES_MAX { Err(io::Error::other("too many files")) } else { Ok(own) }
        })
    };
    // After an error, what has been counted is a lower bound.
    let _: io::Result<()> = count();
    used
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn links_and_sparse_holes_are_not_counted() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("a");
        fs::create_dir_all(root.join("t/local")).unwrap();
        fs::create_dir_all(root.join(".drover")).unwrap();
        let write = |path: &Path| fs::write(path, vec![1; 3 << 20]).unwrap();
        write(&dir.path().join("outside"));
        write(&root.join(".drover").join("own"));
        write(&root.join("t/local/file"));
        std::os::unix::fs::symlink(dir.path().join("outside"), root.join("t/link")).unwrap();
        fs::File::create(root.join("hole")).unwrap().set_len(100 << 20).unwrap();
        assert_eq!(used_bytes(&AllocDir::at(root)) / MIB, 3);
    }
}
