//! Restores a saved snapshot. Its rows go through the raft log like any other write, so all servers agree on what was
//! restored and when. Only the final command changes the visible state.

mod report;
mod takeover;
mod undo;

use std::collections::BTreeSet;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use api::snapshot::RestoreReport;
use model::FeatureLevel;
use model::id::Seed;
use snapshot_file::{SnapshotArchive, SnapshotError, SnapshotKey};
use state::command::restore::{Kept, chain};
use state::{Command, Outcome, Refusal, RestoreStep, RestoredRow};
use tokio::sync::mpsc;

pub use self::report::status;
use crate::requests::error::ApiError;
use crate::{Backups, CommandError};

/// Maximum bytes of rows per command. A larger row is sent alone.
const PART_BYTES: usize = 512 << 10;
/// Parts read ahead while one is being committed.
const PARTS_AHEAD: usize = 2;
/// How long to wait before a full queue is tried again.
const BUSY_BACKOFF: Duration = Duration::from_millis(50);
/// Maximum number of attempts at one restore.
const TRIES: usize = 5;

/// Why a restore attempt failed.
enum RestoreError {
    /// This leader began a new tenure, as it does after every restore, which discarded the uploaded parts.
    PartsDiscarded,
    Failed(ApiError),
}

impl<E: Into<ApiError>> From<E> for RestoreError {
    fn from(error: E) -> RestoreError {
        RestoreError::Failed(error.into())
    }
}

/// What a caller asks of a restore.
pub struct RestoreOrder<'a> {
    pub file: Arc<File>,
    pub keys: &'a [SnapshotKey],
    /// The backup's tokens and rules count also where these servers have taken access away since.
    pub restores_access: bool,
}

struct Examined {
    report: RestoreReport,
    kept: Kept,
    /// The files of the snapshot's root keys.
    root_keys: BTreeSet<Vec<u8>>,
}

impl Backups<'_> {
    /// Checks the snapshot in a file as a restore does, and says what that would change.
    pub async fn preview_restore(self, order: RestoreOrder<'_>) -> Result<RestoreReport, ApiError> {
        Ok(self.examine(&order).await?.report)
    }

    /// Restores the snapshot in a file. Returns the resulting state index and what has changed. Runs to completion even
    /// if the caller disconnects. Fails on a follower.
    ///
    /// A caller that does not read the report would take a restore without the variables for a success, so it is refused.
    pub async fn restore(
        self,
        order: RestoreOrder<'_>,
        reads_report: bool,
    ) -> Result<(u64, RestoreReport), ApiError> {
        let Examined { mut report, kept, root_keys } = self.examine(&order).await?;
        if report.unreadable_variables > 0 && !reads_report {
            return Err(ApiError::BadRequest(format!(
                "nothing was restored: {} of the snapshot's variables could not be read, because it was saved without \
                 root keys or their key is not in server.snapshot_key_file; `drover operator snapshot restore` takes the \
                 key with -key-file, and without one restores all the rest, as this request does with ?report=true",
                report.unreadable_variables
            )));
        }
        report.undo_file = self.save_present(order.keys).await.map_err(|error| {
            ApiError::Internal(format!(
                "nothing was restored, because the present state cannot be saved: {error}"
            ))
        })?;
        report.undo_server.clone_from(&self.app.options.raft.name);
        tracing::info!(file = report.undo_file, "saved the present state before a restore");
        self.app.keys().take_root_keys(root_keys).await?;
        let (app, archive) = (self.app.shared(), SnapshotArchive::of(order.file));
        let work = runtime::task::spawn(async move { app.backups().restore_checked(archive, &kept).await });
        let index = work.await.map_err(|error| ApiError::Internal(error.to_string()))??;
        for token in report.changes.iter().filter(|change| change.revoked) {
            tracing::warn!(
                accessor = token.id,
                name = token.note,
                "a deleted token works again after the restore"
            );
        }
        if let variables @ 1.. = report.unreadable_variables {
            tracing::warn!(variables, "restored variables cannot be read: no server has their root key");
        }
        Ok((index, report))
    }

    /// Changes nothing.
    async fn examine(self, order: &RestoreOrder<'_>) -> Result<Examined, ApiError> {
        // What the restore keeps must not come from a state that lacks acknowledged writes.
        self.app.catch_up().await?;
        let (now, cluster, now_ns) = (self.app.state(), self.app.raft.cluster_id(), self.app.clock.now_ns());
        let (archive, restores_access) = (SnapshotArchive::of(order.file.clone()), order.restores_access);
        let read = runtime::task::spawn_blocking(move || {
            let saved = archive.state()?;
            let is_own = cluster.as_ref().is_some_and(|own| saved.descends_from(own));
            let knows_since = now.saved_by(cluster).comes_after(&saved);
            let mut kept = Kept::default();
            if now.has_level(FeatureLevel::RELEASE_0_7) {
                // Access has outlasted the earlier restores here, so these servers know it also after an undone backup.
                kept.access = (knows_since || is_own) && !restores_access;
                kept.stopped_jobs = report::stopped_jobs_with_files(&now, &saved);
                kept.new_variables_in = report::namespaces_that_run_on(&now, &saved);
                kept.new_variables_in.extend(kept.stopped_jobs.iter().map(|key| key.namespace().to_owned()));
            }
            let report = RestoreReport {
                changes: report::changes(&now, &saved, &kept, knows_since || is_own, now_ns).into(),
                incomplete: !knows_since || now.awaits_nodes(),
                keeps_access: kept.access,
                ..RestoreReport::default()
            };
            Ok((report, kept, saved, archive.sealed_keys()?))
        });
        let refused = |error: SnapshotError| ApiError::BadRequest(format!("invalid snapshot: {error}"));
        let (report, kept, saved, sealed) =
            read.await.map_err(|error| ApiError::Internal(error.to_string()))?.map_err(refused)?;
        self.app.servers().require_level(saved.feature_level(), "this snapshot").await?;
        let (root_keys, unreadable_variables) =
            self.app.keys().open_root_keys(&saved, &sealed, order.keys).await?;
        Ok(Examined { report: RestoreReport { unreadable_variables, ..report }, kept, root_keys })
    }

    async fn restore_checked(self, archive: SnapshotArchive, kept: &Kept) -> Result<u64, ApiError> {
        let _only_one = self
            .app
            .restoring
            .try_lock()
            .map_err(|_held| ApiError::Internal("another snapshot is being restored".to_owned()))?;
        let id = self.app.seed();
        tracing::info!(restore = %id.0, "restoring a snapshot");
        let restored = self.restore_as(id, &archive, kept).await;
        match &restored {
            Ok(index) => {
                tracing::warn!(restore = %id.0, index, "a snapshot was restored");
                // The log before the restore is obsolete. A raft snapshot saves replaying it on startup.
                if let Err(error) = self.app.raft.take_snapshot().await {
                    tracing::warn!(%error, "failed to take a raft snapshot after the restore");
                }
            }
            Err(error) => {
                tracing::warn!(restore = %id.0, ?error, "snapshot restore failed");
                // A failure is harmless: the next leader or the next restore also discards the parts.
                let _ = self.step(RestoreStep::Abandon { id }).await;
            }
        }
        restored
    }

    async fn restore_as(self, id: Seed, archive: &SnapshotArchive, kept: &Kept) -> Result<u64, ApiError> {
        for _ in 0..TRIES {
            match self.try_restore(id, archive.clone(), kept).await {
                Ok(index) => return Ok(index),
                Err(RestoreError::Failed(error)) => return Err(error),
                Err(RestoreError::PartsDiscarded) => {
                    tracing::info!(restore = %id.0, "restarting snapshot restore")
                }
            }
        }
        Err(interrupted())
    }

    async fn try_restore(self, id: Seed, archive: SnapshotArchive, kept: &Kept) -> Result<u64, RestoreError> {
        self.step(RestoreStep::Begin { id }).await?;
        let (sender, mut parts) = mpsc::channel(PARTS_AHEAD);
        let reading = runtime::task::spawn_blocking(move || read_parts(&archive, &sender));
        let (mut number, mut digest) = (0, Vec::new());
        while let Some(rows) = parts.recv().await {
            digest = chain(&digest, &rows);
            self.step(RestoreStep::Part { id, number, rows }).await?;
            number += 1;
        }
        let read = reading.await.map_err(|error| ApiError::Internal(error.to_string()))?;
        read.map_err(|error| ApiError::Internal(format!("the snapshot could not be read again: {error}")))?;
        self.step(RestoreStep::Commit { id, parts: number, digest, kept: kept.clone() }).await
    }

    /// Commits one step, retrying while the proposal queue is full.
    async fn step(self, step: RestoreStep) -> Result<u64, RestoreError> {
        loop {
            let committed = match self.app.propose(Command::Restore { step: step.clone() }).await {
                Err(CommandError::Busy) => {
                    tokio::time::sleep(BUSY_BACKOFF).await;
                    continue;
                }
                // Do not let the router retry: a new leader has discarded the parts sent so far.
                Err(CommandError::NotLeader) if !matches!(step, RestoreStep::Begin { .. }) => {
                    return Err(RestoreError::Failed(interrupted()));
                }
                committed => committed?,
            };
            return match committed.outcome {
                Outcome::Refused(Refusal::RestoreInterrupted) => Err(RestoreError::PartsDiscarded),
                Outcome::Refused(refusal) => {
                    Err(RestoreError::Failed(ApiError::Internal(refusal.to_string())))
                }
                _ => Ok(committed.index),
            };
        }
    }
}

fn interrupted() -> ApiError {
    ApiError::Internal(Refusal::RestoreInterrupted.to_string())
}

/// Batches rows into parts until the archive ends or the receiver is dropped. Blocks.
fn read_parts(archive: &SnapshotArchive, to: &mpsc::Sender<Vec<RestoredRow>>) -> Result<(), SnapshotError> {
    let mut rows = archive.rows()?;
    let (mut part, mut bytes) = (Vec::new(), 0);
    while let Some((key, value)) = rows.next()? {
        let row = RestoredRow::new(&key, value);
        if bytes > 0 && bytes + row.size() > PART_BYTES {
            bytes = 0;
            if to.blocking_send(std::mem::take(&mut part)).is_err() {
                return Ok(());
            }
        }
        bytes += row.size();
        part.push(row);
    }
    // The receiver may have been dropped.
    let _ = to.blocking_send(part);
    Ok(())
}
