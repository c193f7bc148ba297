//! The directory of an agent's configuration. Only a missing `agent.hcl`, or one that a package has installed, is written.

use super::error::SetupError;
use config::Config;
use std::fs::{self, File, TryLockError};
use std::io::ErrorKind::NotFound;
use std::path::{Path, PathBuf};

/// The directory that the systemd unit reads.
pub(super) const USUAL: &str = "/etc/drover";
const FILE: &str = "agent.hcl";
/// Every text that a release has installed. When `deploy/agent.hcl` changes, add the new text and keep the others.
const PACKAGED: [&str; 2] = [include_str!("text/packaged.hcl"), include_str!("text/packaged-0.7.hcl")];

pub(super) struct ConfigDir {
    pub(super) path: PathBuf,
    _lock: Option<File>,
}

impl ConfigDir {
    /// Locks the directory against a second command, if it exists.
    pub(super) fn open(path: PathBuf) -> Result<ConfigDir, SetupError> {
        let lock = File::open(&path).ok();
        match lock.as_ref().map(File::try_lock) {
            Some(Err(TryLockError::WouldBlock)) => Err(SetupError::Busy(path)),
            _ => Ok(ConfigDir { path, _lock: lock }),
        }
    }

    pub(super) fn file(&self) -> PathBuf {
        self.path.join(FILE)
    }

    /// The configuration that an earlier run has left, with its user's edits. `None` if the file may be written.
    pub(super) fn kept(&self) -> Result<Option<Config>, SetupError> {
        let file = self.file();
        let text = match fs::read(&file) {
            Err(error) if error.kind() == NotFound && !file.is_symlink() => return Ok(None),
            read => read.map_err(SetupError::file(&file))?,
        };
        if PACKAGED.iter().any(|packaged| packaged.as_bytes() == text) {
            return Ok(None);
        }
        let paths = [self.path.clone()];
        match config::load(&paths, false) {
            Ok(loaded) if !loaded.config.tls.managed => Err(SetupError::ForeignFile(file)),
            _ => self.valid(&paths).map(Some),
        }
    }

    /// The configuration that the agent would have with this text as `agent.hcl`, and the other files as they are.
    pub(super) fn with(&self, text: &str) -> Result<Config, SetupError> {
        let draft = tempfile::NamedTempFile::new().and_then(|draft| fs::write(&draft, text).map(|()| draft));
        let draft = draft.map_err(SetupError::file(&std::env::temp_dir()))?;
        let mut files = config::load_all(std::slice::from_ref(&self.path), false).0.files;
        files.retain(|file| *file != self.file());
        files.insert(files.partition_point(|file| *file < self.file()), draft.path().to_owned());
        self.valid(&files)
    }

    pub(super) fn write(&self, text: &str) -> Result<(), SetupError> {
        let written = fs::create_dir_all(&self.path)
            .and_then(|()| commands::user_file::write_atomically(&self.file(), text, 0o644));
        written.map_err(SetupError::file(&self.file()))
    }

    pub(super) fn is_usual(&self) -> bool {
        self.path == Path::new(USUAL)
    }

    fn valid(&self, paths: &[PathBuf]) -> Result<Config, SetupError> {
        let (loaded, errors) = config::load_all(paths, false);
        let mut faults: Vec<String> = errors.iter().map(ToString::to_string).collect();
        if faults.is_empty() {
            faults.extend(loaded.config.faults().iter().map(ToString::to_string));
            faults.extend(agent::client_errors(&loaded.config));
        }
        if faults.is_empty() {
            Ok(loaded.config)
        } else {
            Err(SetupError::Invalid { dir: self.path.clone(), faults })
        }
    }
}
