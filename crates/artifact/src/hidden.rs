//! The paths of the machine that no source may read, and the directories that a `file` source may.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::request::Order;

const SYSTEM: [&str; 3] = ["/proc", "/sys", "/dev"];

pub(crate) struct Hidden {
    /// Without links.
    paths: Vec<PathBuf>,
    /// Device and inode, which are the same under every name.
    identities: Vec<(u64, u64)>,
    /// The same of the directories for `file` sources.
    source_dirs: Vec<(u64, u64)>,
}

impl Hidden {
    /// Looks the paths up. The process must still have the agent's rights.
    pub(crate) fn find(order: &Order) -> Self {
        let request = &order.request;
        let own = [request.root.parent().unwrap_or(&request.root), &request.scratch];
        let named = order.isolation.hidden.iter().map(PathBuf::as_path);
        let all = SYSTEM.iter().map(Path::new).chain(own).chain(named);
        let paths: Vec<PathBuf> = all.filter_map(|path| path.canonicalize().ok()).collect();
        Hidden {
            identities: identities(&paths),
            source_dirs: identities(&order.isolation.file_source_dirs),
            paths,
        }
    }

    /// Whether this is one of the directories for `file` sources itself.
    pub(crate) fn is_source_dir(&self, found: &Metadata) -> bool {
        self.source_dirs.contains(&(found.dev(), found.ino()))
    }

    /// Whether this is one of the hidden files or directories itself.
    pub(crate) fn is(&self, found: &Metadata) -> bool {
        self.identities.contains(&(found.dev(), found.ino()))
    }

    /// Whether a path without links is hidden or lies in a hidden directory.
    pub(crate) fn covers(&self, path: &Path) -> bool {
        self.paths.iter().any(|hidden| path.starts_with(hidden))
    }

    /// Whether something hidden lies beneath a path without links.
    pub(crate) fn lies_beneath(&self, path: &Path) -> bool {
        self.paths.iter().any(|hidden| hidden.starts_with(path))
    }
}

fn identities(paths: &[PathBuf]) -> Vec<(u64, u64)> {
    let found = paths.iter().filter_map(|path| fs::metadata(path).ok());
    found.map(|found| (found.dev(), found.ino())).collect()
}
