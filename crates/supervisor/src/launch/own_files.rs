//! Tells a task's own files, such as rendered templates, from the mount points that its earlier starts have left.
//!
//! A mount point is an empty file, and so may be a template. Therefore the first start, which finds no mount points yet,
//! records the files that it finds. A record of the mount points would miss those that an earlier release has made.

use std::io;
use std::path::{Path, PathBuf};

use workdir::StateFile;

use super::new_root::NewRoot;

pub(super) struct OwnFiles {
    /// A file in the task's control directory.
    record: PathBuf,
    is_first_start: bool,
}

impl OwnFiles {
    /// Call this before this start makes the scratch directory.
    pub(super) fn beside(scratch: &Path) -> Self {
        OwnFiles { record: scratch.with_extension("own-files"), is_first_start: !scratch.exists() }
    }

    /// Those of `targets` at which the task's directory has a file of its own.
    pub(super) fn among<'a>(&self, task_dir: &NewRoot, targets: &[&'a Path]) -> io::Result<Vec<&'a Path>> {
        let recorded: Vec<PathBuf> = crate::files::read_json(&self.record)?.unwrap_or_default();
        let is_own = |target: &&Path| {
            let was_there_first = self.is_first_start || recorded.iter().any(|path| path == target);
            task_dir.has_content(target) || (was_there_first && task_dir.find(target).is_ok())
        };
        let own: Vec<&Path> = targets.iter().copied().filter(is_own).collect();
        if self.is_first_start && !own.is_empty() {
            StateFile::at(&self.record).store(&own)?;
        }
        Ok(own)
    }
}
