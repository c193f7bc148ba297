//! Writes the user's files so that a full disk leaves them as they were, and tells their kind by their names.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// Makes a file that does not exist. After an error there is none.
pub(crate) fn create(path: impl AsRef<Path>, bytes: &[u8]) -> io::Result<()> {
    File::create_new(&path)?.write_all(bytes).inspect_err(|_| drop(fs::remove_file(&path)))
}

/// Opens a new file that only its owner can read, for what the cluster shows only to a token.
pub fn create_private(path: impl AsRef<Path>) -> io::Result<File> {
    File::options().write(true).create_new(true).mode(0o600).open(path)
}

/// Changes a file in place, which keeps its owner, its mode and the links to it. It takes the new room first.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let file = match File::options().write(true).open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return create(path, bytes),
        opened => opened?,
    };
    let before = fs::read(path)?;
    let (over, beyond) = bytes.split_at(before.len().min(bytes.len()));
    let written = file.write_all_at(beyond, over.len() as u64).and_then(|()| file.write_all_at(over, 0));
    if written.is_err() {
        // The first error says what is wrong.
        let _ = file.set_len(before.len() as u64).and_then(|()| file.write_all_at(&before, 0));
        return written;
    }
    file.set_len(bytes.len() as u64)
}

/// Puts a file with this mode in the place of `path`, which is absolute. A crash leaves the old file or the new one.
pub fn write_atomically(path: &Path, text: &str, mode: u32) -> io::Result<()> {
    let dir = path.parent().unwrap_or(path);
    let mut file = tempfile::NamedTempFile::new_in(dir)?;
    file.write_all(text.as_bytes())?;
    file.as_file().set_permissions(fs::Permissions::from_mode(mode))?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    File::open(dir)?.sync_all()
}

/// True if the name has this ending, such as `.hcl`, in any case. Windows tools also write `.HCL`.
pub(crate) fn has_ending(name: &str, ending: &str) -> bool {
    name.to_ascii_lowercase().ends_with(ending)
}
