//! The node's id and secret, stored in the state directory.
//!
//! They are plain files outside the store, so that a damaged store does not change the node's identity.

#![expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]

use std::fs;
use std::path::{Path, PathBuf};

use model::NodeId;
use uuid::Uuid;
use workdir::durable_file;

pub(crate) const ID_FILE: &str = "client-id";
pub(crate) const SECRET_FILE: &str = "secret-id";
const HOST_ID_FILES: [&str; 2] = [super::firmware::UUID_FILE, "/etc/machine-id"];

#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("cannot read or write the node's identity in {path}: {source}")]
    Io { path: PathBuf, source: std::io::Error },
    /// The file does not contain a valid UUID.
    #[error("{path} does not hold a UUID; restore it, or remove it to become a new node")]
    Invalid { path: PathBuf },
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
        let id = read_or_mint(&state_dir.join(ID_FILE), first_id)?;
        let secret = read_or_mint(&state_dir.join(SECRET_FILE), None)?;
        Ok(Identity { id: NodeId(id), secret: secret.to_string() })
    }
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

fn read_or_mint(path: &Path, first: Option<Uuid>) -> Result<Uuid, IdentityError> {
    let io = |source| IdentityError::Io { path: path.to_owned(), source };
    match fs::read_to_string(path) {
        Ok(text) => {
            let parsed = Uuid::parse_str(text.trim()).ok().filter(|uuid| !uuid.is_nil());
            parsed.ok_or_else(|| IdentityError::Invalid { path: path.to_owned() })
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            let minted = first.unwrap_or_else(|| runtime::Mint::random().uuid());
            durable_file::write(path, minted.to_string().as_bytes(), 0o600).map_err(io)?;
            Ok(minted)
        }
        Err(error) => Err(io(error)),
    }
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
        assert!(matches!(Identity::load(dir.path(), None), Err(IdentityError::Invalid { .. })));
    }
}
