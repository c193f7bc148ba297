//! Tells the node when its disk is full or fails, and heals the store when the disk works again.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::condition::ConditionKind;
use nix::sys::statvfs::{FsFlags, statvfs};

use crate::node::live::LiveNode;
use crate::node::store::Store;

const LOOK_EVERY: Duration = Duration::from_secs(2);
/// With less room, the directories and records of one more task may not fit.
const FREE_BYTES_MIN: u64 = 1 << 20;
const FREE_INODES_MIN: u64 = 64;

/// Says what keeps a disk from taking new files, if anything does.
pub(crate) type Probe = Arc<dyn Fn() -> Option<String> + Send + Sync>;

/// The probe of the real disks that hold these directories.
pub(crate) fn probe_of(dirs: [PathBuf; 2]) -> Probe {
    Arc::new(move || dirs.iter().find_map(|dir| trouble_of(dir)))
}

/// Why nothing can be written in this directory.
fn trouble_of(dir: &Path) -> Option<String> {
    let why = match statvfs(dir) {
        Err(error) => format!("cannot be reached: {}", error.desc()),
        Ok(found) if found.flags().contains(FsFlags::ST_RDONLY) => "is read-only".to_owned(),
        // A file system without a limit says that it has no blocks or inodes at all.
        Ok(found)
            if found.blocks() > 0 && found.blocks_available() * found.fragment_size() < FREE_BYTES_MIN =>
        {
            "is full".to_owned()
        }
        Ok(found) if found.files() > 0 && found.files_available() < FREE_INODES_MIN => {
            "has no free inodes".to_owned()
        }
        Ok(_) => return None,
    };
    Some(format!("The disk of {} {why}", dir.display()))
}

/// Brings the node's trouble up to date.
pub(crate) async fn look(node: &LiveNode, store: &Store, probe: &Probe) {
    let stored = store.heal().await.and(store.flush().await);
    let unstored = stored.err().map(|error| format!("The agent cannot write its {error}"));
    set_trouble(node, cause(node, probe).or(unstored));
}

/// Takes the result of a write. It is reported at once, because a disk that hangs also holds up [`look`].
pub(super) fn set_failure(node: &LiveNode, failure: Option<String>) {
    node.disk_failure.lock().clone_from(&failure);
    if failure.is_some() {
        set_trouble(node, failure);
    }
}

fn cause(node: &LiveNode, probe: &Probe) -> Option<String> {
    let failure = node.disk_failure.lock().clone();
    failure.or_else(|| probe())
}

/// Call this when work on the disk has failed, because the last look may be too old to explain that. Returns true if
/// the node has trouble.
pub(crate) fn suspect(node: &LiveNode, probe: &Probe) -> bool {
    if let Some(trouble) = cause(node, probe) {
        set_trouble(node, Some(trouble));
    }
    node.now().faults.cannot_write().is_some()
}

fn set_trouble(node: &LiveNode, trouble: Option<String>) {
    match &trouble {
        _ if node.now().faults.cannot_write() == trouble.as_deref() => return,
        None => tracing::info!("the disk works again; tasks may start"),
        Some(why) => tracing::error!(why, "the node takes no allocation and starts no task"),
    }
    node.set_fault(ConditionKind::CannotWrite, trouble);
}

/// Looks at intervals, and at once when a write has failed.
pub(crate) async fn watch(node: Arc<LiveNode>, store: Store, probe: Probe) {
    let mut failures = store.trouble();
    loop {
        tokio::select! {
            () = tokio::time::sleep(LOOK_EVERY) => {}
            Ok(()) = failures.changed() => {}
        }
        look(&node, &store, &probe).await;
        failures.mark_unchanged();
    }
}
