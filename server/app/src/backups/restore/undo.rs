//! Saves the present state before a restore, so that an operator can undo it.

use std::io;

use snapshot_file::SnapshotKey;
use state::State;

use crate::Backups;
use crate::backups::{Directory, Names, Place, Retention};

/// In the server's data directory.
const DIRECTORY: &str = "before-restore";
/// An operator may try several backups before going back to the state that the first restore has replaced.
const FILES_MAX: usize = 5;

impl Backups<'_> {
    /// Returns the path of the file. It has the root keys if the restore has been given a snapshot key.
    pub(super) async fn save_present(self, keys: &[SnapshotKey]) -> io::Result<String> {
        let (app, keys, now_ns) = (self.app.shared(), keys.to_vec(), self.app.clock.now_ns());
        let seal = move |state: &State| app.keys().seal_root_keys(state, &keys);
        let mut saved = self.app.raft.save_snapshot(now_ns, seal).await?;
        let directory = Directory {
            path: self.app.options.raft.data_dir.join(DIRECTORY),
            names: Names::of(&self.app.raft.cluster_id().unwrap_or_default()),
        };
        let written = runtime::task::spawn_blocking(move || {
            let file = directory.write(&mut saved, now_ns)?;
            directory.delete_old(now_ns, Retention { newest: FILES_MAX, days: 0 }).map(|()| file)
        });
        written.await.map_err(io::Error::other)?
    }
}
