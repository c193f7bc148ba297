//! Seals root keys into a backup and recovers them from one.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use sorting::Inserted;
use state::State;

use super::Keys;
use crate::error::ApiError;
use crate::keystore::Secrets;
use crate::keystore::snapshot_key::SnapshotKey;

impl Keys<'_> {
    /// The key in `server.snapshot_key_file`, if that is set.
    pub fn snapshot_key(self) -> Result<Option<SnapshotKey>, ApiError> {
        let Some(path) = &self.app.options.snapshot_key_file else { return Ok(None) };
        let key =
            std::fs::read(path).map_err(|error| error.to_string()).and_then(|text| SnapshotKey::new(&text));
        key.map(Some)
            .map_err(|why| ApiError::Internal(format!("server.snapshot_key_file {}: {why}", path.display())))
    }

    /// The root keys of a state that this server holds, sealed with each of the operator's keys.
    pub fn seal_root_keys(self, state: &State, keys: &[SnapshotKey]) -> io::Result<Vec<String>> {
        let held = state.root_keys().filter_map(|root_key| self.app.keystore.get(&root_key.id));
        let sealed: Option<_> =
            held.flat_map(|secrets| keys.iter().map(move |key| key.seal(&self.app.mint, &secrets))).collect();
        sealed.ok_or_else(|| io::Error::other("a root key could not be sealed"))
    }

    /// Distributes the files of a backup's root keys to a majority of servers.
    pub(super) async fn take_root_keys(self, files: BTreeSet<Vec<u8>>) -> Result<(), ApiError> {
        for file in files {
            let failed =
                |error| ApiError::Internal(format!("{}: {error}", self.app.keystore.dir().display()));
            self.share_key(&*self.app.keystore.receive(file).await.map_err(failed)?).await?;
        }
        Ok(())
    }

    /// Returns the files of a backup's root keys and the number of variables that would remain unreadable, or an error
    /// if there are any and the operator's key is wrong.
    pub(super) async fn open_root_keys(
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
                "nothing was restored: the snapshot was saved with another key, and {unreadable} of its variables need it"
            )));
        }
        Ok((opened, unreadable))
    }
}
