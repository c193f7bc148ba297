//! Looks for regular files below a directory. Sockets, links, pipes and empty directories are no data.

use std::fs::Metadata;
use std::io;
use std::path::Path;

use crate::Dir;

/// A search gives up after this many entries.
const ENTRIES_MAX: usize = 1_000_000;
/// A new file system has this directory, which only root may read.
const LOST_AND_FOUND: &str = "lost+found";

/// How many regular files a directory has, and their bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Extent {
    files: u64,
    bytes: u64,
}

impl Dir {
    /// True if a regular file `counts`, which gets its path after `prefix`. What cannot be searched may hold any.
    pub fn has_files(&self, prefix: &Path, counts: impl Fn(&Path, &Metadata) -> bool) -> bool {
        self.visit_files(prefix, |path, metadata| !counts(path, metadata)).is_err()
    }

    /// What cannot be searched is left out.
    pub fn extent(&self) -> Extent {
        let mut extent = Extent::default();
        let _partly: io::Result<()> = self.visit_files(Path::new(""), |_, metadata| {
            extent = Extent { files: extent.files + 1, bytes: extent.bytes.saturating_add(metadata.len()) };
            true
        });
        extent
    }

    /// Fails if `goes_on` returns false.
    fn visit_files(
        &self,
        prefix: &Path,
        mut goes_on: impl FnMut(&Path, &Metadata) -> bool,
    ) -> io::Result<()> {
        let (mut entries, skipped) = (0, prefix.join(LOST_AND_FOUND));
        self.walk(prefix, &mut |path, found| {
            entries += 1;
            if entries > ENTRIES_MAX || found.metadata().is_file() && !goes_on(path, found.metadata()) {
                return Err(io::ErrorKind::Interrupted.into());
            }
            Ok(path != skipped)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_regular_files_count() {
        let home = tempfile::tempdir().unwrap();
        let (dir, path) = (Dir::open_trusted(home.path()).unwrap(), |name: &str| home.path().join(name));
        fs::create_dir_all(path("deep/er")).unwrap();
        fs::create_dir(path(LOST_AND_FOUND)).unwrap();
        fs::write(path("lost+found/#12"), "rest").unwrap();
        std::os::unix::fs::symlink("/etc/passwd", path("link")).unwrap();
        std::os::unix::net::UnixListener::bind(path("socket")).unwrap();
        assert!(!dir.has_files(Path::new(""), |_, _| true));
        fs::write(path("deep/er/rows"), "").unwrap();
        assert!(dir.has_files(Path::new(""), |_, _| true));
        assert!(!dir.has_files(Path::new("top"), |path, _| path != Path::new("top/deep/er/rows")));
        assert_eq!(dir.extent(), Extent { files: 1, bytes: 0 });
    }
}
