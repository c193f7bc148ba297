//! The files that say which volumes this node has. Not in the store, which is set aside when it is damaged: the servers can
//! tell an agent of its allocations again, and not of these.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use model::node::DynamicVolume;

pub(super) struct Records {
    dir: PathBuf,
}

impl Records {
    pub(super) fn new(state_dir: &Path) -> Self {
        Records { dir: state_dir.join("volumes") }
    }

    /// All that can be read; the others are logged.
    pub(super) fn all(&self) -> Vec<DynamicVolume> {
        let paths = fs::read_dir(&self.dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let read = |path: PathBuf| {
            let volume = fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
            volume
                .inspect_err(|error| tracing::error!(?path, %error, "cannot read a host volume's record"))
                .ok()
        };
        paths.filter(|path| path.extension().is_some_and(|end| end == "json")).filter_map(read).collect()
    }

    pub(super) fn put(&self, volume: &DynamicVolume) -> Result<(), String> {
        self.change(&volume.id, |path| {
            fs::create_dir_all(&self.dir)?;
            let new = path.with_extension("new");
            let mut file = File::create(&new)?;
            file.write_all(&serde_json::to_vec(volume)?)?;
            file.sync_all()?;
            fs::rename(new, path)
        })
    }

    pub(super) fn remove(&self, id: &str) -> Result<(), String> {
        self.change(id, |path| fs::remove_file(path))
    }

    fn change(&self, id: &str, change: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), String> {
        let path = self.dir.join(format!("{id}.json"));
        let sync = |()| self.dir.ancestors().take(2).try_for_each(|dir| File::open(dir)?.sync_all());
        change(&path).and_then(sync).map_err(|error| format!("{}: {error}", path.display()))
    }
}
