//! Hashes and seals secrets, so that neither the log nor a table nor a snapshot holds one in the clear.

use model::acl::Sealed;
use state::command::acl::{AclChange, Resealed};

use crate::Acls;
use crate::keys::secret_hash;
use crate::requests::error::ApiError;

pub(crate) fn is_uuid(text: &str) -> bool {
    text.len() == 36 && uuid::Uuid::try_parse(text).is_ok()
}

/// Secrets are random UUIDs, so a fast hash without salt is enough.
pub fn hash_of(secret: &str) -> String {
    secret_hash(&secret.to_ascii_lowercase())
}

impl Acls<'_> {
    /// Encrypts a secret. It opens only for the same `owner`.
    pub(crate) async fn seal_secret(self, owner: &str, secret: &str) -> Result<Sealed, ApiError> {
        let key = self.app.keys().active_key().await?;
        let data = key.seal(&self.app.mint, secret.as_bytes(), owner.as_bytes());
        Ok(Sealed {
            key_id: key.public().id,
            data: data.ok_or_else(|| ApiError::Internal("failed to encrypt secret".into()))?,
        })
    }

    /// `None` if this server lacks the root key, as after a restore without it. See [`Keys::fetch_missing_keys`].
    pub(crate) fn open_secret(self, owner: &str, sealed: &Sealed) -> Option<String> {
        String::from_utf8(self.app.keystore.get(&sealed.key_id)?.open(&sealed.data, owner.as_bytes())?).ok()
    }

    /// Seals again what uses another key than `key_id`, so that old keys can be removed.
    pub(crate) async fn reseal_secrets(self, key_id: &str) -> Result<(), ApiError> {
        let state = self.app.state();
        let outdated: Vec<_> = state.acl().secrets().filter(|(.., sealed)| sealed.key_id != key_id).collect();
        for batch in outdated.chunks(super::BATCH) {
            let mut secrets = Vec::new();
            for &(kind, id, old) in batch {
                if let Some(secret) = self.open_secret(id, old) {
                    secrets.push(Resealed {
                        kind: Some(kind),
                        id: id.clone(),
                        old: old.clone(),
                        new: self.seal_secret(id, &secret).await?,
                    });
                }
            }
            self.change_acl(AclChange::Reseal { secrets }).await?;
        }
        Ok(())
    }
}
