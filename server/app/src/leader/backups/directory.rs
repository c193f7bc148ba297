//! The directory of scheduled backups. A file is named `drover-TIME-CLUSTER.snap`, and a cluster touches only its own.
//! So new servers that start empty after a disaster cannot delete the backups from which they are to be restored.
//!
//! Every method blocks.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Read};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};
use sorting::SliceOrder;
use workdir::durable_file;

const PREFIX: &str = "drover-";
/// Follows the name of a file that is still being written.
const PARTIAL: &str = ".partial";

#[derive(Clone)]
pub struct Directory {
    path: PathBuf,
    /// What follows the time in the names of this cluster's files.
    suffix: String,
}

impl Directory {
    pub fn new(path: &Path, cluster_id: &str) -> Directory {
        let suffix = format!("-{}.snap", hex::encode(&Sha256::digest(cluster_id)[..4]));
        Directory { path: path.to_owned(), suffix }
    }

    /// Names sort by time, and have no colon, which some file systems refuse.
    pub fn name(&self, at_ns: i64) -> String {
        let seconds = api::time::rfc3339(at_ns - at_ns % 1_000_000_000).replace(['-', ':', 'Z'], "");
        format!("{PREFIX}{seconds}.{:03}Z{}", at_ns / 1_000_000 % 1_000, self.suffix)
    }

    /// The time of a name that [`Directory::name`] could have made.
    fn time_of(&self, name: &str) -> Option<i64> {
        let time = name.strip_prefix(PREFIX)?.strip_suffix(&self.suffix)?;
        api::time::parse_rfc3339(time).filter(|at_ns| *at_ns > 0 && self.name(*at_ns) == name)
    }

    fn names(&self) -> io::Result<Vec<String>> {
        let entries = fs::read_dir(&self.path)?;
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    /// The time of the newest backup. One from the future, after the clock was set back, must not delay the next.
    pub fn newest_until(&self, now_ns: i64) -> Option<i64> {
        self.names().ok()?.iter().filter_map(|name| self.time_of(name)).filter(|at_ns| *at_ns <= now_ns).max()
    }

    /// Makes the directory and writes a backup, which gets its name only once it is whole and synced.
    pub fn write(&self, content: &mut impl Read, at_ns: i64) -> io::Result<PathBuf> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.path)?;
        let name = self.name(at_ns);
        let (partial, whole) = (self.path.join(format!("{name}{PARTIAL}")), self.path.join(name));
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&partial)?;
        let written = io::copy(content, &mut file).and_then(|_| file.sync_all());
        if let Err(error) = written.and_then(|()| fs::rename(&partial, &whole)) {
            // If this fails too, the next good backup deletes the file.
            let _ = fs::remove_file(&partial);
            return Err(error);
        }
        durable_file::sync_parent(&whole).map(|()| whole)
    }

    /// Keeps `written` and the newest others, `retain` in all. Also deletes what interrupted writes have left.
    pub fn delete_old(&self, written: &Path, retain: usize) -> io::Result<()> {
        let mut names = self.names()?;
        names.order_by(|a, b| b.cmp(a));
        let whole = names.iter().filter(|name| self.time_of(name).is_some() && !written.ends_with(name));
        let is_partial =
            |name: &&String| name.strip_suffix(PARTIAL).and_then(|stem| self.time_of(stem)).is_some();
        let mut outcome = Ok(());
        for name in whole.skip(retain.saturating_sub(1)).chain(names.iter().filter(is_partial)) {
            match fs::remove_file(self.path.join(name)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => outcome = Err(error),
                _ => {}
            }
        }
        outcome
    }
}
