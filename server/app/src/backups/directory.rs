//! The directory of scheduled backups.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::PathBuf;
use std::{fmt, io};

use snapshot_file::SavedSnapshot;

use super::{Names, Place, Retention};

/// Follows the name of a file that is still being written.
const PARTIAL: &str = ".partial";

pub struct Directory {
    pub path: PathBuf,
    pub names: Names,
}

impl Directory {
    fn list(&self) -> io::Result<Vec<String>> {
        let entries = fs::read_dir(&self.path)?;
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }
}

impl Place for Directory {
    fn newest_until(&self, now_ns: i64) -> Option<i64> {
        self.names.newest_until(&self.list().ok()?, now_ns)
    }

    /// Also makes the directory.
    fn write(&self, saved: &mut SavedSnapshot, at_ns: i64) -> io::Result<String> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.path)?;
        let name = self.names.at(at_ns);
        let (partial, whole) = (self.path.join(format!("{name}{PARTIAL}")), self.path.join(name));
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&partial)?;
        let written = io::copy(&mut saved.file, &mut file).and_then(|_| file.sync_all());
        if let Err(error) = written.and_then(|()| fs::rename(&partial, &whole)) {
            // If this fails too, the next good backup deletes the file.
            let _ = fs::remove_file(&partial);
            return Err(error);
        }
        workdir::sync_parent(&whole).map(|()| whole.display().to_string())
    }

    /// Also deletes what interrupted writes have left.
    fn delete_old(&self, written_ns: i64, retain: Retention) -> io::Result<()> {
        let listed = self.list()?;
        let is_partial =
            |name: &&String| name.strip_suffix(PARTIAL).and_then(|stem| self.names.time_of(stem)).is_some();
        let surplus = self.names.surplus(&listed, written_ns, retain);
        let mut outcome = Ok(());
        for name in surplus.into_iter().chain(listed.iter().filter(is_partial)) {
            match fs::remove_file(self.path.join(name)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => outcome = Err(error),
                _ => {}
            }
        }
        outcome
    }
}

impl fmt::Display for Directory {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.path.display().fmt(formatter)
    }
}
