//! Seals root keys into a backup and recovers them from one.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use gotext::text_file::{ReadError, TextFile};
use snapshot_file::{SavedSnapshot, SnapshotKey};
use sorting::Inserted;
use state::State;

use super::notes::{self, Saved};
use crate::keys::keystore::Secrets;
use crate::requests::error::ApiError;
use crate::{Backups, Keys};

const IF_LOST: &str = "if that key is lost, start the servers without server.snapshot_key_file, and restore the rest with -no-key";

impl Backups<'_> {
    /// Saves the state, with its root keys sealed by the key that the operator has sent and by the server's own. Also
    /// returns how many of the variables new servers could not read from it.
    pub async fn save_backup(
        self,
        sent_key: Option<SnapshotKey>,
        own_key: Option<SnapshotKey>,
    ) -> io::Result<(SavedSnapshot, u64)> {
        let keys: Vec<_> = sent_key.iter().cloned().chain(own_key).collect();
        if !keys.is_empty() {
            self.app.keys().fetch_missing_keys().await;
        }
        let count = Arc::new(AtomicU64::new(0));
        let seal = {
            let app = self.app.shared();
            let count = Arc::clone(&count);
            move |state: &State| {
                let is_left_out = |id: &str| keys.is_empty() || app.keystore.get(id).is_none();
                count.store(variables_of_keys(state, is_left_out), Ordering::Relaxed);
                app.keys().seal_root_keys(state, &keys)
            }
        };
        let snapshot = self.app.raft.save_snapshot(self.app.clock.now_ns(), seal).await?;
        let variables_without_key = count.load(Ordering::Relaxed);
        notes::update(&self.app.shared(), Some(Saved { sent_key: sent_key.as_ref(), variables_without_key }))
            .await;
        Ok((snapshot, variables_without_key))
    }
}

impl Keys<'_> {
    /// How many variables are encrypted with a root key that this server lacks.
    pub(crate) fn unreadable_variables(self, state: &State) -> u64 {
        variables_of_keys(state, |id| self.app.keystore.get(id).is_none())
    }

    /// The first root key whose file this server has had and cannot read. It may wait for the disk.
    pub(crate) fn damaged_root_key(self) -> Option<workdir::Damage> {
        self.app.state().root_keys().find_map(|key| self.app.keystore.load(&key.id).err())
    }

    /// The key in `server.snapshot_key_file`, if that is set.
    pub async fn snapshot_key(self) -> Result<Option<SnapshotKey>, ApiError> {
        let Some(path) = &self.app.options.snapshot_key_file else { return Ok(None) };
        let key = read_key_file(path)
            .await
            .map_err(|error| error.to_string())
            .and_then(|text| SnapshotKey::new(text.as_bytes()));
        key.map(Some)
            .map_err(|why| ApiError::Internal(format!("server.snapshot_key_file {}: {why}", path.display())))
    }

    /// The root keys of a state that this server holds, sealed with each of the operator's keys.
    pub(super) fn seal_root_keys(self, state: &State, keys: &[SnapshotKey]) -> io::Result<Vec<String>> {
        let held = state.root_keys().filter_map(|root_key| self.app.keystore.get(&root_key.id));
        let sealed: Option<_> = held
            .flat_map(|secrets| keys.iter().map(move |key| key.seal(&self.app.mint, secrets.file())))
            .collect();
        sealed.ok_or_else(|| io::Error::other("a root key could not be sealed"))
    }

    /// Distributes the files of a backup's root keys to a majority of servers.
    pub(crate) async fn take_root_keys(self, files: BTreeSet<Vec<u8>>) -> Result<(), ApiError> {
        for file in files {
            let failed =
                |error| ApiError::Internal(format!("{}: {error}", self.app.keystore.dir().display()));
            self.share_key(&*self.app.keystore.receive(file).await.map_err(failed)?).await?;
        }
        Ok(())
    }

    /// Returns the files of a backup's root keys and the number of variables that would remain unreadable, or an error
    /// if there are any and the operator's key is wrong.
    pub(crate) async fn open_root_keys(
        self,
        saved: &State,
        sealed: &[String],
        keys: &[SnapshotKey],
    ) -> Result<(BTreeSet<Vec<u8>>, u64), ApiError> {
        let opened: BTreeSet<_> =
            sealed.iter().filter_map(|sealed| keys.iter().find_map(|key| key.open(sealed))).inserted();
        let wrong_key = !keys.is_empty() && !sealed.is_empty() && opened.is_empty();
        let brought: Vec<_> = opened.iter().filter_map(|file| Secrets::read(file.clone()).ok()).collect();
        let mut by_key: BTreeMap<&str, u64> = BTreeMap::new();
        for variable in saved.variables_with_prefix(None, "") {
            *by_key.entry(&variable.key_id).or_default() += 1;
        }
        let mut unreadable = 0;
        for (id, variables) in by_key {
            if !id.is_empty() && !brought.iter().any(|key| key.id == id) && self.key(id).await.is_none() {
                unreadable += variables;
            }
        }
        if wrong_key && unreadable > 0 {
            return Err(ApiError::BadRequest(format!(
                "nothing was restored: the snapshot was saved with another key, and {unreadable} of its variables need \
                 it; {IF_LOST}"
            )));
        }
        let ca_key = self
            .app
            .state()
            .foreign_ca_of(saved)
            .and_then(|ca| ca.roots.last())
            .map(|root| &root.secret.key_id);
        if let Some(id) = ca_key.filter(|_| wrong_key && self.app.machines().are_managed())
            && self.key(id).await.is_none()
        {
            return Err(ApiError::BadRequest(format!(
                "nothing was restored: the snapshot was saved with another key, without which its machines could not \
                 connect; give the backup key of its cluster with -key-file; {IF_LOST}"
            )));
        }
        Ok((opened, unreadable))
    }
}

/// Counts the variables of the root keys whose ids are chosen. Usually none is, and then it reads no variable.
fn variables_of_keys(state: &State, is_chosen: impl Fn(&str) -> bool) -> u64 {
    let chosen: Vec<&String> = state.root_keys().map(|key| &key.id).filter(|id| is_chosen(id)).collect();
    if chosen.is_empty() {
        return 0;
    }
    let variables = state.variables_with_prefix(None, "").into_iter();
    variables.filter(|variable| chosen.contains(&&variable.key_id)).count() as u64
}

/// The text of a file that has a key for backups.
pub(crate) async fn read_key_file(path: &Path) -> Result<String, ReadError> {
    Ok(TextFile::decode(&tokio::fs::read(path).await?).into_text()?)
}
