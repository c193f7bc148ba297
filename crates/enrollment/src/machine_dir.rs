//! The directory `<data_dir>/cluster`, which holds a machine's key and its grant.

use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use authority::Key;
use runtime::Mint;
use serde::Serialize;
use serde::de::DeserializeOwned;
use workdir::{Damage, Loaded, StateFile};

use crate::{Error, Founding, Grant};

const GRANT: &str = "grant.json";
const FOUNDING: &str = "founding.json";
/// An empty file on the machine on which `cluster init` has run.
const FOUNDER: &str = "founder";

#[derive(Debug, Clone)]
pub struct MachineDir(PathBuf);

impl MachineDir {
    pub fn of(data_dir: impl AsRef<Path>) -> MachineDir {
        MachineDir(data_dir.as_ref().join("cluster"))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn ca_file(&self) -> PathBuf {
        self.0.join("ca.pem")
    }

    pub fn cert_file(&self) -> PathBuf {
        self.0.join("cert.pem")
    }

    pub fn key_file(&self) -> PathBuf {
        self.0.join("key.pem")
    }

    pub fn backup_key_file(&self) -> PathBuf {
        self.0.join("backup.key")
    }

    /// True if `cluster init` has run here.
    pub fn is_founder(&self) -> bool {
        [FOUNDER, FOUNDING].iter().any(|name| self.0.join(name).exists())
    }

    /// `None` until the machine has founded or joined a cluster.
    ///
    /// # Errors
    /// The file cannot be read, or is damaged.
    pub fn grant(&self) -> Result<Option<Grant>, Error> {
        self.read_json(GRANT)
    }

    /// Writes the grant's own file last, so that an interrupted write is repeated.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn store(&self, grant: &Grant) -> Result<(), Error> {
        let _lock = self.lock()?;
        write(&self.ca_file(), &grant.ca_pem)?;
        write(&self.cert_file(), &grant.chain_pem)?;
        self.write_json(GRANT, grant)
    }

    /// Writes the certificate and the CAs again if they are not the grant's. Returns true if it had to.
    ///
    /// # Errors
    /// The grant cannot be read, or a file cannot be written.
    pub fn repair(&self) -> Result<bool, Error> {
        let _lock = self.lock()?;
        let Some(grant) = self.grant()? else { return Ok(false) };
        let mut files = vec![(self.ca_file(), grant.ca_pem), (self.cert_file(), grant.chain_pem)];
        files.retain(|(path, text)| {
            let compared = StateFile::at(path).load_with(|found| (found == text.as_bytes()).then_some(()));
            !matches!(compared, Loaded::Found(()))
        });
        files.iter().try_for_each(|(path, text)| write(path, text)).map(|()| !files.is_empty())
    }

    /// # Errors
    /// The file is missing or damaged.
    pub fn key(&self) -> Result<Key, Error> {
        let path = self.key_file();
        self.stored_key()?.ok_or(Error::Damaged(Damage { path, cause: workdir::DamageCause::Lost }))
    }

    fn stored_key(&self) -> Result<Option<Key>, Error> {
        found(StateFile::at(&self.key_file()).load_with(|pem| Key::from_pem(str::from_utf8(pem).ok()?).ok()))
    }

    /// What `cluster init` has left for the first leader; `None` once that has committed it.
    ///
    /// # Errors
    /// The file cannot be read, or is damaged.
    pub fn founding(&self) -> Result<Option<Founding>, Error> {
        self.read_json(FOUNDING)
    }

    /// Deletes the secrets that `cluster init` has left.
    ///
    /// # Errors
    /// The directory cannot be changed.
    pub fn end_founding(&self) -> Result<(), Error> {
        let path = self.0.join(FOUNDING);
        write(&self.0.join(FOUNDER), "")?;
        StateFile::at(&path).remove().map_err(about(&path))
    }

    /// Stores the founding, unless there is one. Returns the one that counts.
    pub(crate) fn begin_founding(&self, new: Founding) -> Result<Founding, Error> {
        let _lock = self.lock()?;
        match self.founding()? {
            Some(begun) => Ok(begun),
            None => self.write_json(FOUNDING, &new).map(|()| new),
        }
    }

    /// Makes the directory and the key if they are missing.
    pub(crate) fn key_or_new(&self) -> Result<Key, Error> {
        // Tasks' users have to pass through the data directory.
        let make = |path: &Path, mode| DirBuilder::new().recursive(true).mode(mode).create(path);
        let made = self.0.parent().map_or(Ok(()), |data_dir| make(data_dir, 0o711));
        made.and_then(|()| make(&self.0, 0o700))
            .and_then(|()| workdir::sync_parent(&self.0))
            .map_err(about(&self.0))?;
        let _lock = self.lock()?;
        if self.stored_key()?.is_none() {
            write(&self.key_file(), &Key::from_secret(Mint::random().secret().as_bytes()).to_pem())?;
        }
        self.key()
    }

    pub(crate) fn store_backup_key(&self, key: &str) -> Result<(), Error> {
        let _lock = self.lock()?;
        write(&self.backup_key_file(), key)
    }

    /// The agent and a repeated command may write at the same time.
    fn lock(&self) -> Result<File, Error> {
        File::open(&self.0).and_then(|dir| dir.lock().map(|()| dir)).map_err(about(&self.0))
    }

    fn read_json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Error> {
        found(StateFile::new(&self.0, name).load())
    }

    fn write_json(&self, name: &str, value: &impl Serialize) -> Result<(), Error> {
        let path = self.0.join(name);
        write(&path, &serde_json::to_string_pretty(value).map_err(io::Error::from).map_err(about(&path))?)
    }
}

fn write(path: &Path, text: &str) -> Result<(), Error> {
    StateFile::at(path).store_bytes(text.as_bytes()).map_err(about(path))
}

fn found<T>(loaded: Loaded<T>) -> Result<Option<T>, Error> {
    match loaded {
        Loaded::Found(value) => Ok(Some(value)),
        Loaded::Missing => Ok(None),
        Loaded::Unreadable(damage) => Err(Error::Damaged(damage)),
    }
}

fn about(path: &Path) -> impl FnOnce(io::Error) -> Error {
    |source| Error::File { path: path.to_owned(), source }
}
