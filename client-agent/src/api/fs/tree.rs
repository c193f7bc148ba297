//! Confines file requests to the allocation directory and denies access to secrets.
//!
//! Tasks can change the tree at any time, so every check is made on the handle that is then read.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use proto::fs_request::FsError;
use serde_json::{Value, json};
use sorting::SliceOrder;
use workdir::{AllocDir, Found, clean};

use super::{content_type, mode};
use crate::alloc::registry::Listing;
use crate::clock;

/// Listing a directory with more entries is an error.
const NAMES_MAX: usize = 100_000;
/// Task directories whose files are never served.
const PROHIBITED: [(&str, &str); 2] = [("secrets", "secret"), ("private", "private")];

/// One file or directory.
#[derive(Debug)]
pub(super) struct Entry {
    name: String,
    is_dir: bool,
    size: u64,
    mode: u32,
    modified_ns: i64,
    content_type: Option<&'static str>,
}

impl Entry {
    fn of(name: &str, metadata: &std::fs::Metadata) -> Self {
        Entry {
            name: name.to_owned(),
            is_dir: metadata.is_dir(),
            size: metadata.size(),
            mode: metadata.mode(),
            modified_ns: metadata.mtime().saturating_mul(1_000_000_000).saturating_add(metadata.mtime_nsec()),
            content_type: None,
        }
    }

    pub(super) fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// The entry as the API returns it.
    pub(super) fn json(&self) -> Value {
        let mut value = json!({
            "Name": self.name,
            "IsDir": self.is_dir,
            "Size": self.size,
            "FileMode": mode::text(self.mode),
            "ModTime": clock::rfc3339(self.modified_ns),
        });
        if let (Some(kind), Some(fields)) = (self.content_type, value.as_object_mut()) {
            fields.insert("ContentType".to_owned(), Value::from(kind));
        }
        value
    }
}

/// The directory of one allocation.
#[derive(Debug, Clone)]
pub(super) struct Tree {
    root: AllocDir,
    tasks: Vec<String>,
}

fn escapes() -> FsError {
    FsError::new(500, "Path escapes the alloc directory")
}

/// An error in Go's words.
fn fault(what: &str, path: &str, error: &io::Error) -> FsError {
    match error.raw_os_error().map(nix::errno::Errno::from_raw) {
        Some(nix::errno::Errno::EXDEV | nix::errno::Errno::ELOOP) => escapes(),
        Some(errno @ nix::errno::Errno::ENOENT) => {
            FsError::new(404, format!("{what} {path}: {}", errno.desc().to_lowercase()))
        }
        Some(errno) => FsError::new(500, format!("{what} {path}: {}", errno.desc().to_lowercase())),
        None => FsError::new(500, format!("{what} {path}: {error}")),
    }
}

impl Tree {
    pub(super) fn of(listing: &Listing) -> Self {
        Tree { root: listing.root.clone(), tasks: listing.tasks.clone() }
    }

    fn find(&self, what: &str, path: &str) -> Result<Found, FsError> {
        let cleaned = clean(Path::new(path)).ok_or_else(escapes)?;
        let found = self.root.open().and_then(|tree| tree.find(&cleaned));
        // Nomad's errors contain the full host path.
        found.map_err(|error| fault(what, &self.root.path().join(cleaned).display().to_string(), &error))
    }

    /// The names in a directory, sorted.
    pub(super) fn list(&self, path: &str) -> Result<Vec<Entry>, FsError> {
        let place = |error| {
            fault("open", &self.root.path().join(path.trim_start_matches('/')).display().to_string(), &error)
        };
        let dir = self.find("open", path)?.into_dir().map_err(place)?;
        let mut entries = Vec::new();
        for name in dir.names().map_err(place)? {
            if entries.len() >= NAMES_MAX {
                return Err(FsError::new(500, format!("directory {path:?} has more than {NAMES_MAX} files")));
            }
            // Skip entries that were deleted meanwhile.
            if let Ok(found) = dir.entry(&name) {
                entries.push(Entry::of(&name.to_string_lossy(), found.metadata()));
            }
        }
        entries.order_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    }

    pub(super) fn stat(&self, path: &str) -> Result<Entry, FsError> {
        let found = self.find("stat", path)?;
        let metadata = found.metadata();
        let asked = self.root.path().join(clean(Path::new(path)).ok_or_else(escapes)?);
        let mut entry = Entry::of(&asked.file_name().unwrap_or_default().to_string_lossy(), metadata);
        let mut kind = "application/octet-stream";
        if metadata.is_file()
            && let Ok(file) = self.read(path)
        {
            let mut head = Vec::new();
            // A read error only affects the detected content type.
            let _ = file.take(content_type::SNIFF_BYTES as u64).read_to_end(&mut head);
            kind = content_type::detect(&head);
            if kind.starts_with("text/plain") && path.ends_with(".json") {
                kind = "application/json";
            }
        }
        entry.content_type = Some(kind);
        Ok(entry)
    }

    /// Opens a regular file for reading.
    pub(super) fn read(&self, path: &str) -> Result<File, FsError> {
        let found = self.find("stat", path)?;
        let metadata = found.metadata();
        if metadata.is_dir() {
            return Err(FsError::new(500, format!("file {path:?} is a directory")));
        }
        if !metadata.is_file() {
            return Err(FsError::new(500, format!("file {path:?} is not a regular file")));
        }
        self.check_prohibited(path, found.place())?;
        found.open().map_err(|error| fault("open", path, &error))
    }

    fn check_prohibited(&self, path: &str, real: &Path) -> Result<(), FsError> {
        for task in &self.tasks {
            for (dir, word) in PROHIBITED {
                if real.starts_with(Path::new(task).join(dir)) {
                    return Err(FsError::new(500, format!("Reading {word} file prohibited: {path}")));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    fn tree(root: &Path) -> Tree {
        for dir in ["alloc", "t/local", "t/secrets", ".drover/t"] {
            std::fs::create_dir_all(root.join(dir)).unwrap();
        }
        std::fs::write(root.join("t/local/ten"), "0123456789").unwrap();
        std::fs::write(root.join("t/local/a.json"), "{}").unwrap();
        std::fs::write(root.join("t/secrets/token"), "x").unwrap();
        symlink("../secrets/token", root.join("t/local/peek")).unwrap();
        symlink("/etc/passwd", root.join("t/local/out")).unwrap();
        std::fs::write(root.join(".drover/t/identities.json"), "x").unwrap();
        symlink("../.drover/t/identities.json", root.join("alloc/kept")).unwrap();
        symlink("..", root.join("alloc/top")).unwrap();
        symlink("ten", root.join("t/local/same")).unwrap();
        Tree { root: AllocDir::at(root.to_owned()), tasks: vec!["t".into()] }
    }

    #[test]
    fn secrets_and_escaping_paths_are_denied() {
        let dir = tempfile::tempdir().unwrap();
        let tree = tree(dir.path());
        let error = |path: &str| tree.read(path).map(drop).unwrap_err().text;
        assert!(tree.read("t/local/ten").is_ok());
        assert!(tree.read("/t/./local/../local/same").is_ok());
        assert_eq!(error("t/secrets"), "file \"t/secrets\" is a directory");
        assert_eq!(error("t/secrets/token"), "Reading secret file prohibited: t/secrets/token");
        assert_eq!(error("t/local/peek"), "Reading secret file prohibited: t/local/peek");
        assert_eq!(error("t/local/out"), "Path escapes the alloc directory");
        assert_eq!(error("../../etc/passwd"), "Path escapes the alloc directory");
        for path in [".drover/t/identities.json", "alloc/kept", "alloc/top/.drover/t/identities.json"] {
            assert!(error(path).ends_with("no such file or directory"), "{path}");
        }
        let none = tree.root.path().join("t/none");
        assert_eq!(error("t/none"), format!("stat {}: no such file or directory", none.display()));
        assert_eq!(tree.list("../..").unwrap_err().text, "Path escapes the alloc directory");
    }

    #[test]
    fn list_and_stat_describe_files() {
        let dir = tempfile::tempdir().unwrap();
        let tree = tree(dir.path());
        let names = |path: &str| -> Vec<String> {
            tree.list(path).unwrap().into_iter().map(|entry| entry.name).collect()
        };
        assert_eq!(names("/"), ["alloc", "t"]);
        assert_eq!(names("alloc/top"), ["alloc", "t"]);
        assert_eq!(names("t"), ["local", "secrets"]);
        let ten = tree.stat("t/local/ten").unwrap().json();
        assert_eq!((&ten["Name"], &ten["Size"], &ten["IsDir"]), (&json!("ten"), &json!(10), &json!(false)));
        assert_eq!(ten["ContentType"], "text/plain; charset=utf-8");
        assert_eq!(tree.stat("t/local/a.json").unwrap().json()["ContentType"], "application/json");
        assert_eq!(tree.stat("t").unwrap().json()["ContentType"], "application/octet-stream");
    }
}
