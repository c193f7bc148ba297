//! Remembers which directory each volume had when a task last used it, across restarts of the agent.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use workdir::{DirIdentity, Loaded, StateFile};

pub(in crate::node) const FILE: &str = "volume-directories.json";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Seen {
    identity: DirIdentity,
    /// A protected group or the job that has brought it has used it. Only an operator can then put another in its place.
    is_guarded: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    written: Option<Written>,
}

/// The directory with which a task that writes to the volume has last started.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Written {
    identity: DirIdentity,
    /// It had no files while such a task ran, as a queue has none at times, or an operator has accepted it as it is.
    is_rightly_empty: bool,
}

pub(super) struct KnownDirectories {
    file: StateFile,
    /// The file was damaged, so any empty directory may be a new one.
    has_forgotten: bool,
    by_volume: BTreeMap<String, Seen>,
}

impl KnownDirectories {
    pub(super) fn load(state_dir: &Path) -> Self {
        let file = StateFile::new(state_dir, FILE).tracked();
        let by_volume = match file.load() {
            Loaded::Found(by_volume) => by_volume,
            Loaded::Missing => BTreeMap::new(),
            Loaded::Unreadable(damage) => {
                file.note_damage(&damage);
                BTreeMap::new()
            }
        };
        KnownDirectories { has_forgotten: file.is_noted(), file, by_volume }
    }

    /// Notes that a task is about to use the directory. Returns false if it `is_guarded` and must not.
    pub(super) fn admit(
        &mut self,
        volume: &str,
        identity: DirIdentity,
        is_empty: bool,
        is_guarded: bool,
    ) -> io::Result<bool> {
        let known = self.by_volume.get(volume).copied();
        let is_same =
            known.map_or(!(self.has_forgotten && is_empty), |known| known.identity.matches(&identity));
        let was_guarded = known.is_some_and(|known| known.is_guarded);
        if is_same || !(is_guarded || was_guarded) {
            let written = known.and_then(|known| known.written);
            self.put(volume, Some(Seen { identity, is_guarded: is_guarded || was_guarded, written }))?;
        }
        Ok(is_same || !is_guarded)
    }

    /// The agent has made the directory, or an operator has confirmed it.
    pub(super) fn trust(&mut self, volume: &str, identity: DirIdentity) -> io::Result<()> {
        let is_guarded = self.is_guarded(volume);
        self.put(volume, Some(Seen { identity, is_guarded, written: None }))
    }

    /// An operator has accepted the directory, even if it is empty.
    pub(super) fn confirm(&mut self, volume: &str, identity: DirIdentity) -> io::Result<()> {
        self.trust(volume, identity)?;
        self.set_written(volume, Written { identity, is_rightly_empty: true })
    }

    /// True if the directory's lack of files is no loss. An allocation that `has_run` there may have removed them itself.
    pub(super) fn may_be_empty(&self, volume: &str, identity: &DirIdentity, has_run: bool) -> bool {
        self.written(volume, identity).is_some_and(|written| written.is_rightly_empty || has_run)
    }

    /// Notes that a task is about to write to the directory.
    pub(super) fn note_writer(&mut self, volume: &str, identity: DirIdentity) -> io::Result<()> {
        let known = self.written(volume, &identity);
        self.set_written(volume, known.unwrap_or(Written { identity, is_rightly_empty: false }))
    }

    /// Notes what a writer's look has found. Returns false if writers have had another directory.
    pub(super) fn note_files(&mut self, volume: &str, identity: DirIdentity, has_files: bool) -> bool {
        let Some(written) = self.written(volume, &identity) else { return false };
        // The next look tries again.
        let _ = self.set_written(volume, Written { is_rightly_empty: !has_files, ..written });
        true
    }

    fn written(&self, volume: &str, identity: &DirIdentity) -> Option<Written> {
        self.by_volume.get(volume)?.written.filter(|written| written.identity.matches(identity))
    }

    fn set_written(&mut self, volume: &str, written: Written) -> io::Result<()> {
        let Some(seen) = self.by_volume.get(volume).copied() else { return Ok(()) };
        self.put(volume, Some(Seen { written: Some(written), ..seen }))
    }

    pub(super) fn forget(&mut self, volume: &str) -> io::Result<()> {
        self.put(volume, None)
    }

    /// True if the last task that started with the volume got another directory than this one.
    pub(super) fn has_seen_other(&self, volume: &str, identity: &DirIdentity) -> bool {
        self.by_volume.get(volume).is_some_and(|seen| !seen.identity.matches(identity))
    }

    pub(super) fn is_guarded(&self, volume: &str) -> bool {
        self.by_volume.get(volume).is_some_and(|seen| seen.is_guarded)
    }

    /// An operator has confirmed that all disks are mounted.
    pub(super) fn repair(&mut self) -> io::Result<()> {
        if self.has_forgotten {
            self.file.store(&self.by_volume)?;
            self.has_forgotten = false;
        }
        Ok(())
    }

    fn put(&mut self, volume: &str, seen: Option<Seen>) -> io::Result<()> {
        if self.by_volume.get(volume) == seen.as_ref() {
            return Ok(());
        }
        let mut next = self.by_volume.clone();
        match seen {
            Some(seen) => next.insert(volume.to_owned(), seen),
            None => next.remove(volume),
        };
        runtime::blocking::in_place(|| self.file.store(&next))?;
        self.by_volume = next;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_directory_that_was_seen_passes_for_guarded_data() {
        let [state, first, second] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let [first, second] = [&first, &second].map(|dir| DirIdentity::of(dir.path()).unwrap());
        let mut known = KnownDirectories::load(state.path());
        assert!(known.admit("db", first, true, true).unwrap());
        let mut known = KnownDirectories::load(state.path());
        // A job that only reads the volume must not make the new directory the right one.
        assert!(known.admit("db", second, true, false).unwrap());
        assert!(!known.admit("db", second, false, true).unwrap());
        assert!(known.admit("db", first, true, true).unwrap());
        known.trust("db", second).unwrap();
        assert!(known.admit("db", second, true, true).unwrap());
    }

    #[test]
    fn after_damage_no_empty_directory_passes() {
        let state = tempfile::tempdir().unwrap();
        std::fs::write(state.path().join(FILE), "{").unwrap();
        let (mut known, identity) =
            (KnownDirectories::load(state.path()), DirIdentity::of(state.path()).unwrap());
        assert!(!known.admit("db", identity, true, true).unwrap());
        assert!(known.admit("logs", identity, false, true).unwrap());
        known.repair().unwrap();
        assert!(known.admit("db", identity, true, true).unwrap());
    }
}
