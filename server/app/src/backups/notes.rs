//! What a server remembers about backups: which snapshot key the operator has, and whether the last one has root keys.
//!
//! This is not in the replicated state, because a follower saves backups without a leader, and a restore must not bring
//! back old notes. Each server keeps a file, and takes newer notes from the answers to its health probes.

use std::sync::Arc;
use std::time::Duration;

use proto::v1::BackupReport;
use serde::{Deserialize, Serialize};
use snapshot_file::SnapshotKey;
use workdir::{Loaded, StateFile};

use crate::App;

const LOOK_EVERY: Duration = Duration::from_secs(5);
/// Beside the directory of the root keys.
const FILE: &str = "backups.json";

#[derive(Default)]
pub(crate) struct BackupNotes {
    /// `None` until the file has been read. The lock is held while the file is written.
    notes: tokio::sync::Mutex<Option<Notes>>,
    /// Has a lock of its own, so that no probe waits for a disk.
    report: parking_lot::Mutex<Option<BackupReport>>,
}

/// The fields mean what those of [`BackupReport`] do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Notes {
    known_key: u64,
    confirmed_ns: i64,
    saved_ns: i64,
    variables_without_key: u64,
}

/// A backup that this server has just saved.
pub(crate) struct Saved<'a> {
    /// The key that came with the request.
    pub(crate) sent_key: Option<&'a SnapshotKey>,
    pub(crate) variables_without_key: u64,
}

/// Follows the key's file and the other servers' notes, until it is dropped.
pub(crate) async fn watch(app: Arc<App>) {
    loop {
        update(&app, None).await;
        app.attention().report_damaged_files().await;
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Brings the notes, their file and the report up to date.
pub(crate) async fn update(app: &Arc<App>, saved: Option<Saved<'_>>) {
    let mut kept = app.backup_notes.notes.lock().await;
    let before = match *kept {
        Some(notes) => notes,
        None => read(app).await,
    };
    let mut notes = before;
    for member in app.raft.members() {
        if let Some(report) = &app.servers().seen(member.id).condition.backups {
            notes.take_newer(report);
        }
    }
    let (key, key_error) = match app.keys().snapshot_key().await {
        Ok(key) => (key.map_or(0, |key| key.fingerprint()), String::new()),
        Err(error) => (0, error.text()),
    };
    if notes.known_key == 0 {
        notes.known_key = key;
    }
    if let Some(saved) = saved {
        notes.take_backup(&saved, key, app.clock.now_ns());
    }
    *kept = Some(notes);
    if notes != before {
        write(app, notes, key).await;
    }
    let Notes { known_key, confirmed_ns, saved_ns, variables_without_key } = notes;
    app.backup_notes.publish(BackupReport {
        key,
        key_error,
        known_key,
        confirmed_ns,
        saved_ns,
        variables_without_key,
    });
}

/// True if the server has another key than the one that the operator is taken to have.
pub(crate) fn has_changed_key(report: &BackupReport) -> bool {
    report.key != 0 && report.key != report.known_key
}

impl BackupNotes {
    pub(crate) fn report(&self) -> Option<BackupReport> {
        self.report.lock().clone()
    }

    fn publish(&self, report: BackupReport) {
        let before = self.report.lock().replace(report.clone()).unwrap_or_default();
        if !report.key_error.is_empty() && report.key_error != before.key_error {
            tracing::error!(
                error = report.key_error,
                "cannot read the snapshot key, so this server saves no backup"
            );
        }
        if has_changed_key(&report) && report.key != before.key {
            tracing::warn!(
                "the key in server.snapshot_key_file has changed; the former one opens no new backup"
            );
        }
    }
}

impl Notes {
    fn take_newer(&mut self, report: &BackupReport) {
        if report.confirmed_ns > self.confirmed_ns {
            self.confirmed_ns = report.confirmed_ns;
            self.known_key = report.known_key;
        }
        if report.saved_ns > self.saved_ns {
            self.saved_ns = report.saved_ns;
            self.variables_without_key = report.variables_without_key;
        }
    }

    /// An operator who sends the server's own key has a copy of it.
    fn take_backup(&mut self, saved: &Saved<'_>, own_key: u64, now_ns: i64) {
        // The last note may come from a server whose clock is ahead.
        self.saved_ns = now_ns.max(self.saved_ns.saturating_add(1));
        self.variables_without_key = saved.variables_without_key;
        if saved.sent_key.is_some_and(|sent| sent.fingerprint() == own_key) {
            self.confirmed_ns = self.saved_ns;
            self.known_key = own_key;
        }
    }
}

pub(crate) fn file(app: &App) -> StateFile {
    StateFile::at(&app.keystore.dir().with_file_name(FILE)).tracked()
}

async fn read(app: &App) -> Notes {
    let file = file(app);
    let load = move || match file.load() {
        Loaded::Found(notes) => notes,
        Loaded::Missing => Notes::default(),
        // The key may have changed meanwhile, so the damage needs attention until a backup confirms the key.
        Loaded::Unreadable(damage) => {
            file.discard(&damage);
            Notes::default()
        }
    };
    runtime::task::spawn_blocking(load).await.unwrap_or_default()
}

/// A failure must not cost the backup. The notes then last until the server ends. `key` is 0 for a server without one.
async fn write(app: &App, notes: Notes, key: u64) {
    let file = file(app);
    let is_whole = notes.saved_ns != 0 && (key == 0 || notes.confirmed_ns != 0);
    let write = move || file.store(&notes).and_then(|()| if is_whole { file.clear_damage() } else { Ok(()) });
    if let Ok(Err(error)) = runtime::task::spawn_blocking(write).await {
        tracing::warn!(%error, "failed to write {FILE}");
    }
}
