//! A small file in which an agent keeps something for its next start. See `docs/internals/state-files.md`.
//!
//! A load never takes a file that it cannot read for a missing one, because a missing file often means "first start".

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use nix::fcntl::OFlag;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::dir::{READ_MAX, existing};
use crate::{AllocDir, Dir, Owner, TaskDirs};

/// The empty file `.NAME.written` says that the tracked file `NAME` should exist.
const WITNESS: (&str, &str) = (".", ".written");
/// `NAME.damaged` says that no operator has dealt with the damage of `NAME` yet.
const NOTE: (&str, &str) = ("", ".damaged");

#[derive(Debug, Clone)]
pub struct StateFile {
    home: Home,
    name: PathBuf,
    is_tracked: bool,
}

#[derive(Debug, Clone)]
enum Home {
    /// A directory that no task reaches. The operator may have put links into it.
    Trusted(PathBuf),
    Alloc(AllocDir),
    Task(Box<TaskDirs>),
}

#[must_use]
#[derive(Debug)]
pub enum Loaded<T> {
    Found(T),
    Missing,
    Unreadable(Damage),
}

#[derive(Debug, thiserror::Error)]
#[error("{} {cause}", path.display())]
pub struct Damage {
    pub path: PathBuf,
    pub cause: DamageCause,
}

#[derive(Debug, thiserror::Error)]
pub enum DamageCause {
    /// It has no more detail, because a decoder's error may quote a secret.
    #[error("is damaged")]
    Content,
    #[error("is missing, although the agent has written it")]
    Lost,
    #[error("cannot be read: {0}")]
    Io(io::Error),
}

impl AllocDir {
    pub fn state_file(&self, name: &str) -> StateFile {
        StateFile { home: Home::Alloc(self.clone()), name: name.into(), is_tracked: false }
    }
}

impl TaskDirs {
    pub fn state_file(&self, name: &str) -> StateFile {
        StateFile { home: Home::Task(Box::new(self.clone())), name: name.into(), is_tracked: false }
    }
}

impl StateFile {
    /// No task may be able to change `dir`.
    pub fn new(dir: &Path, name: impl Into<PathBuf>) -> StateFile {
        StateFile { home: Home::Trusted(dir.to_owned()), name: name.into(), is_tracked: false }
    }

    /// Like [`StateFile::new`], by the file's own path.
    pub fn at(path: &Path) -> StateFile {
        StateFile::new(path.parent().unwrap_or(path), path.file_name().unwrap_or_default())
    }

    /// Makes the file unreadable, and not missing, if it vanishes after it was stored or found.
    pub fn tracked(self) -> StateFile {
        StateFile { is_tracked: true, ..self }
    }

    /// The tracked files of `dir` whose names end in `.json`, also the lost ones.
    pub fn all_in(dir: &Path) -> io::Result<Vec<StateFile>> {
        let mut names = names_in(dir)?;
        for name in &mut names {
            *name = without(WITNESS, name).unwrap_or(name).to_owned();
        }
        names.retain(|name| name.ends_with(".json"));
        sorting::SliceOrder::order(&mut names[..]);
        names.dedup();
        Ok(names.into_iter().map(|name| StateFile::new(dir, name).tracked()).collect())
    }

    /// The files of `dir` whose damage is [noted](StateFile::note_damage).
    pub fn noted_in(dir: &Path) -> io::Result<Vec<StateFile>> {
        let mut names = names_in(dir)?;
        sorting::SliceOrder::order(&mut names[..]);
        Ok(names.iter().filter_map(|name| Some(StateFile::new(dir, without(NOTE, name)?))).collect())
    }

    pub fn path(&self) -> PathBuf {
        match &self.home {
            Home::Trusted(dir) => dir.join(&self.name),
            Home::Alloc(alloc) => alloc.control_path().join(&self.name),
            Home::Task(task) => task.control.join(&self.name),
        }
    }

    /// Reads JSON.
    pub fn load<T: DeserializeOwned>(&self) -> Loaded<T> {
        self.load_with(|bytes| serde_json::from_slice(bytes).ok())
    }

    /// Reads any other format. `parse` returns `None` for damaged content.
    pub fn load_with<T>(&self, parse: impl FnOnce(&[u8]) -> Option<T>) -> Loaded<T> {
        let cause = match existing(self.read()).map(|bytes| bytes.map(|bytes| parse(&bytes))) {
            Ok(Some(Some(value))) => {
                // An earlier release has left no witness. On a full disk, the next load or store makes it.
                let _ = self.witness();
                return Loaded::Found(value);
            }
            Ok(None) if self.is_tracked && self.has(WITNESS) => DamageCause::Lost,
            Ok(None) => return Loaded::Missing,
            Ok(Some(None)) => DamageCause::Content,
            Err(error) => DamageCause::Io(error),
        };
        Loaded::Unreadable(Damage { path: self.path(), cause })
    }

    /// Replaces the file with JSON, so that the change survives a power loss.
    pub fn store(&self, value: &impl Serialize) -> io::Result<()> {
        self.store_bytes(&serde_json::to_vec(value)?)
    }

    /// Like [`StateFile::store`], for any other format.
    pub fn store_bytes(&self, bytes: &[u8]) -> io::Result<()> {
        self.dir()?.write_durably(&self.name, bytes, Owner::agent(0o600))?;
        self.witness()
    }

    /// Replaces the file atomically, and does not wait for the disk. A power loss can leave it old or empty.
    pub fn store_unsynced(&self, bytes: &[u8]) -> io::Result<()> {
        self.dir()?.write(&self.name, bytes, Owner::agent(0o600))?;
        self.witness()
    }

    /// Removes the file durably. A missing one is not an error.
    pub fn remove(&self) -> io::Result<()> {
        let dir = self.dir()?;
        if self.is_tracked {
            dir.remove_file(self.beside(WITNESS))?;
        }
        dir.remove_file(&self.name)?;
        sync_parent(&self.path())
    }

    /// Logs the damage, and notes it on the disk until [`StateFile::clear_damage`]. The note keeps the damaged content,
    /// and lasts through restarts, also if the caller replaces the file.
    pub fn note_damage(&self, damage: &Damage) {
        tracing::error!(%damage, "a file of the agent needs attention");
        let note = self.path().with_file_name(self.beside(NOTE));
        let link = || fs::hard_link(self.path(), &note).or_else(|_| File::create_new(&note).map(drop));
        if !self.is_noted()
            && let Err(error) = link().and_then(|()| sync_parent(&note))
        {
            tracing::warn!(path = %note.display(), %error, "cannot note the damage");
        }
    }

    /// Notes the damage and removes the file, for a caller that goes on without its content.
    pub fn discard(&self, damage: &Damage) {
        self.note_damage(damage);
        // If this fails, the next agent only finds the damage again.
        let _ = self.is_noted().then(|| self.remove());
    }

    pub fn is_noted(&self) -> bool {
        self.has(NOTE)
    }

    pub fn clear_damage(&self) -> io::Result<()> {
        self.dir()?.remove_file(self.beside(NOTE))
    }

    fn dir(&self) -> io::Result<Dir> {
        match &self.home {
            Home::Trusted(dir) => Dir::open_trusted(dir),
            Home::Alloc(alloc) => alloc.open_control(),
            Home::Task(task) => task.open_control(),
        }
    }

    fn read(&self) -> io::Result<Vec<u8>> {
        let Home::Trusted(_) = self.home else { return self.dir()?.read(&self.name) };
        // Without the flag, a pipe in the file's place would block the agent.
        let file = File::options().read(true).custom_flags(OFlag::O_NONBLOCK.bits()).open(self.path())?;
        let mut bytes = Vec::new();
        file.take(READ_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn witness(&self) -> io::Result<()> {
        if self.is_tracked && !self.has(WITNESS) {
            self.dir()?.edit(self.beside(WITNESS))?;
        }
        Ok(())
    }

    /// Only a certain absence counts as one.
    fn has(&self, companion: (&str, &str)) -> bool {
        !matches!(existing(self.dir().and_then(|dir| dir.entry(self.beside(companion)))), Ok(None))
    }

    fn beside(&self, (prefix, suffix): (&str, &str)) -> String {
        format!("{prefix}{}{suffix}", self.name.display())
    }
}

/// Makes the creation or removal of `path` durable.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), |parent| runtime::blocking::in_place(|| File::open(parent)?.sync_all()))
}

fn without<'a>((prefix, suffix): (&str, &str), name: &'a str) -> Option<&'a str> {
    name.strip_prefix(prefix)?.strip_suffix(suffix)
}

fn names_in(dir: &Path) -> io::Result<Vec<String>> {
    let entries = existing(fs::read_dir(dir))?.into_iter().flatten();
    entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(file: &StateFile) -> String {
        match file.load::<u32>() {
            Loaded::Found(number) => number.to_string(),
            Loaded::Missing => "missing".to_owned(),
            Loaded::Unreadable(damage) => damage.cause.to_string(),
        }
    }

    #[test]
    fn only_a_file_that_was_never_there_or_was_removed_on_purpose_is_missing() {
        let dir = tempfile::tempdir().unwrap();
        let file = StateFile::new(dir.path(), "a.json").tracked();
        assert_eq!(cause(&file), "missing");
        fs::write(file.path(), "7").unwrap();
        assert_eq!(cause(&file), "7");
        fs::write(file.path(), "").unwrap();
        assert_eq!(cause(&file), "is damaged");
        fs::remove_file(file.path()).unwrap();
        assert_eq!(cause(&file), "is missing, although the agent has written it");
        assert_eq!(StateFile::all_in(dir.path()).unwrap()[0].path(), file.path());
        fs::create_dir(file.path()).unwrap();
        assert!(cause(&file).starts_with("cannot be read"));
        fs::remove_dir(file.path()).unwrap();
        file.remove().unwrap();
        assert_eq!(cause(&file), "missing");
    }

    #[test]
    fn a_note_keeps_the_damaged_content_until_it_is_cleared() {
        let dir = tempfile::tempdir().unwrap();
        let file = StateFile::new(dir.path(), "a.json");
        fs::write(file.path(), "seven").unwrap();
        let Loaded::Unreadable(damage) = file.load::<u32>() else { panic!("the file is no number") };
        file.note_damage(&damage);
        file.store(&8).unwrap();
        assert_eq!(fs::read(dir.path().join("a.json.damaged")).unwrap(), b"seven");
        assert_eq!(StateFile::noted_in(dir.path()).unwrap()[0].path(), file.path());
        file.clear_damage().unwrap();
        assert!(!file.is_noted() && cause(&file) == "8");
    }
}
