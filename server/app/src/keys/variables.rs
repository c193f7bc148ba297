//! Encrypts and decrypts variables. Their items are replicated and stored only in encrypted form.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Variable;
use state::Operation;

use super::keystore::Keystore;
use crate::Variables;
use crate::requests::error::ApiError;

/// Keys and values of a variable.
pub type Items = BTreeMap<String, String>;

impl Variables<'_> {
    /// Encrypts a variable's items. A variable without items needs no key.
    pub async fn seal(self, variable: &mut Variable, items: &Items) -> Result<(), ApiError> {
        if items.is_empty() {
            return Ok(());
        }
        let secrets = self.app.keys().active_key().await?;
        let plain = serde_json::to_vec(items).map_err(|error| ApiError::Internal(error.to_string()))?;
        let sealed = secrets.seal(&self.app.mint, &plain, &context(variable));
        variable.data = sealed.ok_or_else(|| ApiError::Internal("failed to encrypt variable".into()))?;
        variable.key_id = secrets.public().id;
        Ok(())
    }

    /// Re-encrypts every variable that uses another key, until none is left or this server loses leadership. Variables
    /// written in the meantime already use the new key.
    pub async fn reencrypt_all(self, key_id: String) {
        self.app.keys().fetch_missing_keys().await;
        if let Err(error) = self.app.acls().reseal_secrets(&key_id).await {
            tracing::warn!(?error, "failed to re-encrypt the secrets of tokens; they keep their old key");
        }
        if let Err(error) = self.app.machines().reseal().await {
            tracing::warn!(?error, "failed to re-encrypt the cluster's CA; it keeps its old key");
        }
        if let Err(error) = self.app.mesh().reseal().await {
            tracing::warn!(?error, "failed to re-encrypt the authority of the mesh; it keeps its old key");
        }
        let state = self.app.state();
        let old = state.variables_with_prefix(None, "").into_iter().filter(|one| one.key_id != key_id);
        let old: Vec<Arc<Variable>> = old.filter(|one| !one.data.is_empty()).cloned().collect();
        let count = old.len();
        for variable in old {
            if let Err(error) = self.reencrypt_one(&variable).await {
                let path = &variable.path;
                tracing::warn!(path, ?error, "failed to re-encrypt variable; it keeps its old key");
                if !self.app.leads() {
                    return;
                }
            }
        }
        tracing::info!(count, key = key_id, "re-encrypted variables");
    }

    async fn reencrypt_one(self, variable: &Variable) -> Result<(), ApiError> {
        let items = decrypt_any(&self.app.keystore, variable)?;
        let mut fresh = variable.clone();
        self.seal(&mut fresh, &items).await?;
        let cas = Some(variable.modify_index);
        // A conflict means that the variable was just rewritten with the new key.
        let variable = Box::new(fresh);
        self.app.operate(Operation::PutVariable { variable, cas, acquire: false }).await.map(drop)
    }

    /// Decrypts a variable's items. The key must be in the local keystore: see [`Keys::fetch_missing_keys`].
    pub fn open(self, variable: &Variable) -> Result<Items, ApiError> {
        decrypt(&self.app.keystore, variable)
    }
}

/// Decrypts for a caller, a task or a policy, none of which may see the servers' own variable.
pub(crate) fn decrypt(keystore: &Keystore, variable: &Variable) -> Result<Items, ApiError> {
    if variable.path == acl::NOTIFICATIONS_VARIABLE {
        return Err(ApiError::NotFound("variable not found".to_owned()));
    }
    decrypt_any(keystore, variable)
}

pub(crate) fn decrypt_any(keystore: &Keystore, variable: &Variable) -> Result<Items, ApiError> {
    if variable.data.is_empty() {
        return Ok(Items::new());
    }
    let secrets = keystore.get(&variable.key_id);
    let plain = secrets.and_then(|secrets| secrets.open(&variable.data, &context(variable)));
    let items = plain.and_then(|plain| serde_json::from_slice(&plain).ok());
    items.ok_or_else(|| {
        ApiError::Internal(format!("root key {} of the variable is not on this server", variable.key_id))
    })
}

/// Associated data that binds the ciphertext to its namespace and path.
fn context(variable: &Variable) -> Vec<u8> {
    format!("{}\0{}", variable.namespace, variable.path).into_bytes()
}
