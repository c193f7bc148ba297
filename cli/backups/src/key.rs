//! The file with the operator's key, which seals the root keys in a snapshot.

use commands::command::shared::job_file::reason;
use commands::command::shared::spec;
use commands::console::{Console, Failure, environment};
use commands::flags;
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

flags! {
    /// Flags that select the snapshot key.
    #[derive(Debug)]
    pub(super) struct SnapshotKey {
        /// File with the key that protects the root keys in the snapshot; save creates it. Default
        /// ~/.config/drover/snapshot.key
        pub(super) key_file: Option<String> = value("path"),
        /// Use no key file. Root keys are then saved and restored only with the server's snapshot_key_file
        pub(super) no_key: bool,
    }
}

pub(super) struct Key {
    pub(super) text: String,
    pub(super) path: String,
}

/// The key for saving; creates its file if needed. Returns `None` if the default file cannot be created, as in a
/// container without a home: a backup without root keys is better than no backup.
pub(super) fn to_save(args: &SnapshotKey, console: Console) -> Result<Option<Key>, Failure> {
    let Some(path) = path(args) else { return Ok(None) };
    if !Path::new(&path).exists()
        && let Err(error) = create(Path::new(&path))
    {
        let why = format!("Error creating the key file {path}: {}", reason(&error));
        if args.key_file.is_some() {
            return Err(Failure::new(why));
        }
        console.error(why);
        return Ok(None);
    }
    read(path).map(Some)
}

/// The key to restore with. Only the default file may be missing.
pub(super) fn to_restore(args: &SnapshotKey) -> Result<Option<Key>, Failure> {
    path(args).filter(|path| args.key_file.is_some() || Path::new(path).exists()).map(read).transpose()
}

fn path(args: &SnapshotKey) -> Option<String> {
    let set = |name| environment(name).filter(|value| !value.is_empty());
    let config = set("XDG_CONFIG_HOME").or_else(|| Some(set("HOME")? + "/.config"));
    args.key_file.clone().or(config.map(|dir| dir + "/drover/snapshot.key")).filter(|_| !args.no_key)
}

fn read(path: String) -> Result<Key, Failure> {
    let failed = |why: &str| Failure::new(format!("Error reading the key file {path}: {why}"));
    let text = spec::text(&path).map_err(|why| failed(&why))?;
    let text = api::snapshot::key_in(&text).map_err(failed)?.to_owned();
    Ok(Key { text, path })
}

/// Creates the file atomically with mode 0600. Never overwrites one that another command has just created.
fn create(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let dir = path.parent().unwrap_or(&path);
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    let mut key = [0; 32];
    runtime::Mint::random().fill(&mut key);
    let mut file = tempfile::NamedTempFile::new_in(dir)?;
    writeln!(file, "{}", hex::encode(key))?;
    file.as_file().sync_all()?;
    match file.persist_noclobber(&path) {
        Err(failed) if failed.error.kind() != io::ErrorKind::AlreadyExists => Err(failed.error),
        _ => std::fs::File::open(dir)?.sync_all(),
    }
}
