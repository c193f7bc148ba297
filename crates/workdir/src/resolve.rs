//! Follows a path name by name, so that the kernel never follows a link or `..`.
//!
//! `openat2` could keep a path beneath a directory, but it cannot exclude one subdirectory or say where a path has led.
//! Linux before 5.6 also lacks it, and systemd's `RestrictSUIDSGID=` and some container runtimes refuse it.

use std::ffi::OsString;
use std::io;
use std::path::{Component, Path, PathBuf};

use nix::errno::Errno;

use crate::dir::Rules;
use crate::{CONTROL, Dir, Found};

/// Links that one path may pass, as in the kernel.
const LINKS_MAX: u32 = 40;
/// Directories inside each other that the agent enters. Each needs a descriptor meanwhile.
pub(crate) const DEPTH_MAX: usize = 256;

impl Dir {
    /// Opens whatever is at a relative path, without reading it.
    ///
    /// # Errors
    ///
    /// `EXDEV` if the path leads out of this directory, and `ELOOP` for a link that may not be followed.
    pub fn find(&self, path: impl AsRef<Path>) -> io::Result<Found> {
        let backwards = |path: &Path| path.iter().rev().map(OsString::from).collect::<Vec<_>>();
        let (mut names, mut entered, mut links) = (backwards(path.as_ref()), Vec::<Found>::new(), 0);
        while let Some(name) = names.pop() {
            if entered.last().is_some_and(|last| !last.metadata().is_dir()) {
                return Err(Errno::ENOTDIR.into());
            } else if name == "/" || (name == ".." && entered.is_empty()) {
                if self.rules != Rules::Root {
                    return Err(Errno::EXDEV.into());
                }
                entered.clear();
            } else if name == ".." {
                entered.pop();
            } else if name != "." {
                let found = entered.last().map_or_else(|| self.entry(&name), |last| last.child(&name))?;
                if found.metadata().is_symlink() {
                    links += 1;
                    if self.rules == Rules::NoLinks || links > LINKS_MAX {
                        return Err(Errno::ELOOP.into());
                    }
                    names.extend(backwards(&found.link_target()?));
                } else if entered.len() < DEPTH_MAX {
                    entered.push(found);
                } else {
                    return Err(Errno::ENAMETOOLONG.into());
                }
            }
        }
        entered.pop().map_or_else(|| Found::itself(self), Ok)
    }

    /// Checks that `name` is one entry of this directory, and one that callers may use.
    pub(crate) fn checked<'a>(&self, name: &'a Path) -> io::Result<&'a Path> {
        if name.file_name() != Some(name.as_os_str()) {
            return Err(Errno::EXDEV.into());
        }
        if self.rules == Rules::Allocation && name == Path::new(CONTROL) {
            return Err(Errno::ENOENT.into());
        }
        Ok(name)
    }
}

/// Normalizes a path; `None` if `..` escapes its start.
pub fn clean(path: &Path) -> Option<PathBuf> {
    let mut clean = PathBuf::new();
    for component in path.components() {
        match component {
            Component::Normal(part) => clean.push(part),
            Component::ParentDir if !clean.pop() => return None,
            Component::ParentDir | Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    Some(clean)
}

/// The path without `.` and `..`. Unlike [`clean`], it keeps a leading `/`, and ignores a `..` that would escape.
pub fn flatten(path: &Path) -> PathBuf {
    let mut flat = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => drop(flat.pop()),
            other => flat.push(other),
        }
    }
    flat
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{MetadataExt, symlink};

    use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};

    use super::*;

    #[test]
    fn the_walk_ends_where_the_kernel_does() {
        let dir = tempfile::tempdir().unwrap();
        let inner = dir.path().join("inner");
        std::fs::create_dir_all(inner.join("d")).unwrap();
        for file in ["f", "d/f", "../f"] {
            std::fs::write(inner.join(file), "").unwrap();
        }
        for (link, target) in [("up", ".."), ("d/up", "./.."), ("abs", "/d"), ("loop", "loop"), ("in", "d")] {
            symlink(target, inner.join(link)).unwrap();
        }
        let root = std::fs::File::open(&inner).unwrap();
        let ask_kernel = |path: &str, flags| loop {
            match openat2(&root, path, OpenHow::new().flags(OFlag::O_CLOEXEC).resolve(flags)) {
                // Something was renamed or mounted anywhere on the machine meanwhile.
                Err(Errno::EAGAIN) => {}
                opened => break opened.and_then(nix::sys::stat::fstat).map(|found| found.st_ino),
            }
        };
        let beneath = ResolveFlag::RESOLVE_BENEATH;
        if !require::require("openat2", ask_kernel(".", beneath).is_ok()) {
            return;
        }
        let names = ["d", "f", "..", "up", "abs", "loop", "in", "none"];
        let longer = |paths: &[String]| {
            paths.iter().flat_map(|path| names.map(|name| format!("{path}/{name}"))).collect::<Vec<_>>()
        };
        let one = longer(&[".".to_owned(), String::new()]);
        let paths = [longer(&longer(&one)), longer(&one), one].concat();
        for (rules, flags) in [
            (Rules::Allocation, beneath),
            (Rules::NoLinks, beneath | ResolveFlag::RESOLVE_NO_SYMLINKS),
            (Rules::Root, ResolveFlag::RESOLVE_IN_ROOT),
        ] {
            let dir = Dir::open_trusted(&inner).unwrap().with(rules);
            for path in &paths {
                let walked = dir.find(path).map(|found| found.metadata().ino());
                let walked = walked.map_err(|error| Errno::from_raw(error.raw_os_error().unwrap()));
                assert_eq!(walked, ask_kernel(path, flags), "{path} {rules:?}");
            }
        }
    }

    #[test]
    fn paths_are_cleaned() {
        let cleaned = |path: &str| clean(Path::new(path)).map(|path| path.display().to_string());
        assert_eq!(cleaned("/a/./b//../c").as_deref(), Some("a/c"));
        assert_eq!(cleaned("a/../../b"), None);
    }

    #[test]
    fn a_flattened_path_stays_below_its_start() {
        assert_eq!(flatten(Path::new("/a/./../../b//c")), Path::new("/b/c"));
        assert_eq!(flatten(Path::new("a/../../b")), Path::new("b"));
    }
}
