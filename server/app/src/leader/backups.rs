//! Writes backups by the clock while this server leads. See `docs/operate/backups.md`.
//!
//! The names of the files tell when the next one is due, so neither a restart nor a new leader starts the clock again.

mod bucket;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use config::SnapshotSchedule;
use tokio::time::Instant;

use crate::App;
use crate::backups::{Directory, Names, Place, Retention};
use bucket::Bucket;

/// The longest wait before a failed backup is tried again.
const RETRY: Duration = Duration::from_secs(60);
/// A step that takes longer, as on a network file system that hangs, is reported as a failure while it goes on.
const PATIENCE: Duration = Duration::from_secs(600);

#[derive(Debug, thiserror::Error)]
enum BackupError {
    #[error("{0}")]
    Key(String),
    #[error("cannot save the state in the data directory: {0}")]
    Save(io::Error),
    #[error("cannot write to {0}: {1}")]
    Write(String, io::Error),
    #[error("cannot delete old backups in {0}: {1}")]
    Delete(String, io::Error),
    #[error("it lacks a root key, so the older backups stay: {0}")]
    DamagedRootKey(workdir::Damage),
    #[error("it has not ended within {} minutes", PATIENCE.as_secs() / 60)]
    Slow,
}

/// Publishes how the backups are doing, until this server no longer leads.
struct Report<'a>(&'a App);

/// Runs until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>) {
    let Some(schedule) = &app.options.snapshot_schedule else { return };
    if app.options.snapshot_key_file.is_none() {
        tracing::warn!(
            "scheduled backups hold no root keys; set server.snapshot_key_file to back up variables"
        );
    }
    app.machines().until_founded().await;
    let names = Names::of(&app.raft.cluster_id().unwrap_or_default());
    let place: Arc<dyn Place> = match Bucket::of(schedule, &names) {
        Some(bucket) => Arc::new(bucket),
        None => Arc::new(Directory { path: schedule.path.clone().into(), names }),
    };
    let report = Report(&app);
    report.set(None);
    let (listed, now_ns) = (Arc::clone(&place), app.clock.now_ns());
    let newest = report.watch(runtime::task::spawn_blocking(move || listed.newest_until(now_ns))).await;
    if let Ok(Some(at_ns)) = newest {
        report.succeeded(at_ns);
        let age = Duration::from_nanos(app.clock.now_ns().saturating_sub(at_ns).max(0).unsigned_abs());
        tokio::time::sleep(schedule.interval.saturating_sub(age)).await;
    }
    loop {
        let (began, began_ns) = (Instant::now(), app.clock.now_ns());
        let pause = match report.watch(back_up(&app, schedule, &place, began_ns)).await {
            Ok(file) => {
                tracing::info!(%file, "wrote a scheduled backup");
                report.succeeded(began_ns);
                schedule.interval
            }
            Err(error) => {
                report.failed(&error);
                // The file has been written then, and an early attempt would add one more.
                if matches!(error, BackupError::Delete(..) | BackupError::DamagedRootKey(_)) {
                    schedule.interval
                } else {
                    schedule.interval.min(RETRY)
                }
            }
        };
        tokio::time::sleep(pause.saturating_sub(began.elapsed())).await;
    }
}

async fn back_up(
    app: &Arc<App>,
    schedule: &SnapshotSchedule,
    place: &Arc<dyn Place>,
    at_ns: i64,
) -> Result<String, BackupError> {
    let key = app.keys().snapshot_key().await.map_err(|error| BackupError::Key(error.text()))?;
    let (mut saved, _) = app.backups().save_backup(None, key).await.map_err(BackupError::Save)?;
    let (place, retain) =
        (Arc::clone(place), Retention { newest: schedule.retain as usize, days: schedule.retain_days });
    let app = Arc::clone(app);
    let written = runtime::task::spawn_blocking(move || {
        let file =
            place.write(&mut saved, at_ns).map_err(|error| BackupError::Write(place.to_string(), error))?;
        if let Some(damage) = app.keys().damaged_root_key() {
            return Err(BackupError::DamagedRootKey(damage));
        }
        place.delete_old(at_ns, retain).map_err(|error| BackupError::Delete(place.to_string(), error))?;
        Ok(file)
    });
    written.await.map_err(|error| BackupError::Save(io::Error::other(error)))?
}

impl Report<'_> {
    async fn watch<T>(&self, step: impl Future<Output = T>) -> T {
        let mut step = std::pin::pin!(step);
        match tokio::time::timeout(PATIENCE, &mut step).await {
            Ok(done) => done,
            Err(_) => {
                self.failed(&BackupError::Slow);
                step.await
            }
        }
    }

    fn succeeded(&self, at_ns: i64) {
        self.0.metrics.gauge("nomad.snapshot_schedule.last_success", &[]).set((at_ns / 1_000_000_000) as f64);
        self.set(None);
    }

    fn failed(&self, error: &BackupError) {
        tracing::error!("a scheduled backup failed: {error}");
        self.set(Some(error));
    }

    fn set(&self, failure: Option<&BackupError>) {
        let metrics = self.0.metrics;
        metrics.counter("nomad.snapshot_schedule.failures", &[]).add(failure.is_some().into());
        metrics.gauge("nomad.snapshot_schedule.failing", &[]).set(failure.is_some().into());
        *self.0.leader.backup_failure.lock() = failure.map(ToString::to_string).unwrap_or_default();
    }
}

impl Drop for Report<'_> {
    fn drop(&mut self) {
        self.set(None);
    }
}
