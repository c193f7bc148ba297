//! Root keys: the leader generates them, every server stores them, and they are used once a majority has them.

pub(crate) mod jwt;
pub mod keystore;
pub mod variables;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::RootKey;
use model::acl::Sealed;
use proto::v1::{RootKeyMaterial, RootKeyRequest};
use state::{Command, Table};
use tokio_util::sync::CancellationToken;
use transport::Lane;

use sha2::{Digest, Sha256};

use super::{App, Keys};
use crate::keys::keystore::Secrets;
use crate::requests::error::ApiError;

/// Timeout for fetching a key from, or storing it on, another server.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between attempts to fetch missing keys.
const REPLICATE_EVERY: Duration = Duration::from_secs(5);
/// How long a request waits for the first key of a new cluster.
const FIRST_KEY_LIMIT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(50);

/// Fetches missing keys until the server stops.
pub(crate) async fn replicate(app: Arc<App>, cancel: CancellationToken) {
    loop {
        app.keys().fetch_missing_keys().await;
        let seen = app.state().table_index(Table::RootKeys);
        let deadline = tokio::time::Instant::now() + REPLICATE_EVERY;
        tokio::select! {
            () = cancel.cancelled() => return,
            () = app.tables.changed(&[Table::RootKeys], seen, deadline) => {}
        }
    }
}

impl Keys<'_> {
    /// The key for new signatures and encryption. Waits for it in a new cluster.
    pub async fn active_key(self) -> Result<Arc<Secrets>, ApiError> {
        let deadline = tokio::time::Instant::now() + FIRST_KEY_LIMIT;
        loop {
            let active = self.app.state().root_keys().find(|key| key.active).map(|key| key.id.clone());
            if let Some(id) = active
                && let Some(secrets) = self.key(&id).await
            {
                return Ok(secrets);
            }
            if tokio::time::Instant::now() >= deadline {
                return Err(ApiError::Internal("keyring has not been initialized yet".to_owned()));
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Encrypts a secret with the active key. Opening it takes the same `context`.
    pub(crate) async fn seal(self, secret: &[u8], context: &[u8]) -> Result<Sealed, ApiError> {
        let key = self.active_key().await?;
        let data = key.seal(&self.app.mint, secret, context);
        Ok(Sealed {
            key_id: key.id.clone(),
            data: data.ok_or_else(|| ApiError::Internal("cannot encrypt a secret".into()))?,
        })
    }

    /// Waits up to [`FIRST_KEY_LIMIT`] for the first key of a new cluster.
    pub async fn await_root_key(self) {
        let deadline = tokio::time::Instant::now() + FIRST_KEY_LIMIT;
        let none = || self.app.state().root_keys().next().is_none();
        while none() && tokio::time::Instant::now() < deadline {
            tokio::time::sleep(POLL).await;
        }
    }

    /// Returns a key from the local keystore, or fetches it from another server.
    pub async fn key(self, id: &str) -> Option<Arc<Secrets>> {
        if let Some(secrets) = self.app.keystore.get(id) {
            return Some(secrets);
        }
        let mut answers: FuturesUnordered<_> = self
            .other_servers()
            .into_iter()
            .map(|server| async move {
                let mut client = self.app.peers.client(&server.rpc_addr, Lane::Requests).ok()?;
                let request = client.fetch_root_key(RootKeyRequest { key_id: id.to_owned() });
                let reply =
                    tokio::time::timeout(self.app.raft.stretched(PEER_TIMEOUT), request).await.ok()?.ok()?;
                Some(reply.into_inner().file).filter(|file| !file.is_empty())
            })
            .collect();
        while let Some(answer) = answers.next().await {
            let Some(file) = answer else { continue };
            match self.app.keystore.receive(file.to_vec()).await {
                Ok(_) => return self.app.keystore.get(id),
                Err(error) => self.log_store_failure(&error),
            }
        }
        None
    }

    /// Fetches every key of the cluster that this server lacks.
    pub async fn fetch_missing_keys(self) {
        let ids: Vec<String> = self.app.state().root_keys().map(|key| key.id.clone()).collect();
        for id in ids {
            if self.app.keystore.get(&id).is_none() {
                self.key(&id).await;
            }
        }
    }

    /// Generates a key and stores it on a majority of servers. It is active at once, or from `publish_time_ns` (since
    /// 1970) on. Returns the index and the key's id. Fails on a follower.
    pub async fn rotate_key(self, publish_time_ns: Option<i64>) -> Result<(u64, String), ApiError> {
        let (keystore, mint) = (Arc::clone(&self.app.keystore), self.app.mint.clone());
        let made = runtime::task::spawn_blocking(move || keystore.make(&mint)).await;
        let made = made.map_err(|error| ApiError::Internal(error.to_string()))?;
        let secrets = made
            .map_err(|error| ApiError::Internal(format!("{}: {error}", self.app.keystore.dir().display())))?;
        self.share_key(&secrets).await?;
        let key = RootKey { publish_time_ns: publish_time_ns.unwrap_or(0), ..secrets.public() };
        let id = key.id.clone();
        let committed = self.app.propose(Command::PutRootKey { key }).await?;
        Ok((committed.index, id))
    }

    /// Sends a key to the other servers. Fails unless a majority of the voters then has it.
    pub(super) async fn share_key(self, secrets: &Secrets) -> Result<(), ApiError> {
        let voters = self.app.raft.members().iter().filter(|member| member.voter).count();
        let mut holders = 1;
        let mut stored: FuturesUnordered<_> = self
            .other_servers()
            .into_iter()
            .map(|server| {
                let file = secrets.file().to_vec();
                async move {
                    let mut client = self.app.peers.client(&server.rpc_addr, Lane::Requests).ok()?;
                    let request = client.store_root_key(RootKeyMaterial { file: file.into() });
                    tokio::time::timeout(self.app.raft.stretched(PEER_TIMEOUT), request).await.ok()?.ok()?;
                    server.voter.then_some(())
                }
            })
            .collect();
        while let Some(answer) = stored.next().await {
            holders += usize::from(answer.is_some());
        }
        if holders <= voters / 2 {
            return Err(ApiError::Internal(format!(
                "only {holders} of {voters} servers hold the new root key"
            )));
        }
        Ok(())
    }

    fn other_servers(self) -> Vec<raft::Member> {
        self.app.raft.members().into_iter().filter(|member| member.id != self.app.raft.server_id()).collect()
    }

    fn log_store_failure(self, error: &io::Error) {
        tracing::warn!(dir = %self.app.keystore.dir().display(), %error, "failed to store root key");
    }
}

/// The form in which a node's secret is stored and compared.
pub fn secret_hash(secret: &str) -> String {
    hex::encode(Sha256::digest(secret.as_bytes()))
}
