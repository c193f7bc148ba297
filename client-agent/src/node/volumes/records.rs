//! One file per dynamic host volume. They are kept outside the store, because a damaged store is discarded and the
//! servers can restore only allocations by themselves.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use model::node::DynamicVolume;
use workdir::{Loaded, StateFile};

pub(in crate::node) const DIR: &str = "volumes";

pub(super) struct Records {
    dir: PathBuf,
}

impl Records {
    pub(super) fn new(state_dir: &Path) -> Self {
        Records { dir: state_dir.join(DIR) }
    }

    /// The volumes, and the ids of those whose records cannot be read.
    pub(super) fn all(&self) -> io::Result<(Vec<DynamicVolume>, BTreeSet<String>)> {
        let (mut volumes, mut unreadable) = (Vec::new(), BTreeSet::new());
        for file in StateFile::all_in(&self.dir)? {
            let id = file.path().file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let parse = |bytes: &[u8]| {
                serde_json::from_slice(bytes).ok().filter(|volume: &DynamicVolume| volume.id == id)
            };
            match file.load_with(parse) {
                Loaded::Found(volume) => volumes.push(volume),
                Loaded::Missing => {}
                Loaded::Unreadable(damage) => {
                    file.note_damage(&damage);
                    unreadable.insert(id);
                }
            }
        }
        Ok((volumes, unreadable))
    }

    pub(super) fn put(&self, volume: &DynamicVolume) -> Result<(), String> {
        self.change(&volume.id, |file| {
            fs::create_dir_all(&self.dir)?;
            workdir::sync_parent(&self.dir)?;
            file.store(volume)
        })
    }

    pub(super) fn remove(&self, id: &str) -> Result<(), String> {
        self.change(id, StateFile::remove)
    }

    fn change(&self, id: &str, change: impl FnOnce(&StateFile) -> io::Result<()>) -> Result<(), String> {
        let file = StateFile::new(&self.dir, format!("{id}.json")).tracked();
        change(&file).map_err(|error| format!("{}: {error}", file.path().display()))
    }
}
