//! The node's id and secret, stored in the state directory.
//!
//! They are plain files outside the store, so that a damaged store does not change the node's identity.

#![expect(clippy::disallowed_methods, reason = "the machine's UUID is in /sys or /etc")]

use std::fs;
use std::path::{Path, PathBuf};

use model::NodeId;
use uuid::Uuid;
use workdir::{Damage, Loaded, StateFile};

const ID_FILE: &str = "client-id";
const SECRET_FILE: &str = "secret-id";
const HOST_ID_FILES: [&str; 2] = [super::firmware::UUID_FILE, "/etc/machine-id"];

#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("cannot write the node's identity to {path}: {source}")]
    Io { path: PathBuf, source: std::io::Error },
    #[error(
        "{0}; restore it from a backup of this machine. Otherwise the machine has to become a new node: run \
         `drover cluster reset` and join again, or, without a directory `cluster` in the data directory, remove \
         {ID_FILE} and {SECRET_FILE}. `drover node reclaim` then gives it its host volumes back"
    )]
    Damaged(Damage),
}

/// A node's id and secret. The secret is never logged.
pub(crate) struct Identity {
    pub(crate) id: NodeId,
    /// Authenticates the node to the servers.
    pub(crate) secret: String,
}

impl Identity {
    /// Reads the identity, or makes one the first time, with `first_id` or a random id.
    pub(crate) fn load(state_dir: &Path, first_id: Option<Uuid>) -> Result<Self, IdentityError> {
        let secret_file = StateFile::new(state_dir, SECRET_FILE).tracked();
        let stored_id = stored_id(state_dir)?;
        // A new node needs no earlier secret, so its loss does not count.
        if stored_id.is_none() && load_uuid(&secret_file).is_err() {
            secret_file.remove().map_err(|source| IdentityError::Io { path: secret_file.path(), source })?;
        }
        let secret = load_uuid(&secret_file)?.map_or_else(|| mint(&secret_file, None), Ok)?;
        let id =
            stored_id.map_or_else(|| mint(&StateFile::new(state_dir, ID_FILE), first_id), |id| Ok(id.0))?;
        Ok(Identity { id: NodeId(id), secret: secret.to_string() })
    }
}

/// `None` before the first start, and after an operator has removed the id to make a new node.
pub(crate) fn stored_id(state_dir: &Path) -> Result<Option<NodeId>, IdentityError> {
    Ok(load_uuid(&StateFile::new(state_dir, ID_FILE))?.map(NodeId))
}

/// The id of a new node; `None` if it is random.
pub(crate) fn first_id(options: &crate::options::Options) -> Option<Uuid> {
    options.machine_id.map(|id| id.0).or_else(|| options.id_from_host.then(host_id).flatten())
}

/// The machine's own UUID; `None`, with a warning, if it has none.
fn host_id() -> Option<Uuid> {
    let read = |path| Uuid::parse_str(fs::read_to_string(path).ok()?.trim()).ok().filter(|id| !id.is_nil());
    let id = HOST_ID_FILES.into_iter().find_map(read);
    if id.is_none() {
        tracing::warn!("client.no_host_uuid is false, but this machine has no UUID");
    }
    id
}

fn load_uuid(file: &StateFile) -> Result<Option<Uuid>, IdentityError> {
    let parse = |bytes: &[u8]| Uuid::try_parse_ascii(bytes.trim_ascii()).ok().filter(|uuid| !uuid.is_nil());
    match file.load_with(parse) {
        Loaded::Found(uuid) => Ok(Some(uuid)),
        Loaded::Missing => Ok(None),
        Loaded::Unreadable(damage) => Err(IdentityError::Damaged(damage)),
    }
}

fn mint(file: &StateFile, given: Option<Uuid>) -> Result<Uuid, IdentityError> {
    let minted = given.unwrap_or_else(|| runtime::Mint::random().uuid());
    let stored = file.store_bytes(minted.to_string().as_bytes());
    stored.map(|()| minted).map_err(|source| IdentityError::Io { path: file.path(), source })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn an_identity_stays_and_its_secret_is_private() {
        let dir = tempfile::tempdir().unwrap();
        let first = Identity::load(dir.path(), Some(Uuid::max())).unwrap();
        assert_eq!(first.id, NodeId(Uuid::max()));
        let second = Identity::load(dir.path(), None).unwrap();
        assert_eq!((first.id, &first.secret), (second.id, &second.secret));
        let mode = fs::metadata(dir.path().join(SECRET_FILE)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn a_mangled_identity_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(ID_FILE), "nonsense").unwrap();
        assert!(matches!(Identity::load(dir.path(), None), Err(IdentityError::Damaged(_))));
    }

    #[test]
    fn a_lost_secret_is_named_until_the_id_is_removed_too() {
        let dir = tempfile::tempdir().unwrap();
        let first = Identity::load(dir.path(), None).unwrap();
        fs::remove_file(dir.path().join(SECRET_FILE)).unwrap();
        let error = Identity::load(dir.path(), None).err().unwrap().to_string();
        assert!(error.contains("secret-id is missing") && error.contains("drover cluster reset"), "{error}");
        fs::remove_file(dir.path().join(ID_FILE)).unwrap();
        assert_ne!(Identity::load(dir.path(), None).unwrap().id, first.id);
    }
}
