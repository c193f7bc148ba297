//! Answers the leader's two questions about a volume on this node: whether it may be detached, and to give it up.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::csi::{Trouble, VolumeKey};
use tokio::time::{Instant, timeout_at};

use super::Mounts;
use super::record::{is_staging_path, is_target_path};
use super::volume::Volume;

const RELEASING: &str = "waiting for the node to unmount it";
/// How long an answer waits for the mark or for the unmount.
const RELEASE_WAIT: Duration = Duration::from_secs(3);
/// Enough for the plugin's last chances at unpublishing and unstaging.
const ABANDON_WAIT: Duration = Duration::from_secs(15);

impl Mounts {
    /// See [`model::csi::call::Call::Release`].
    pub(crate) async fn confirm_release(&self, key: &VolumeKey, attachment: u64) -> Result<(), Trouble> {
        self.wait(key, RELEASE_WAIT, |volume| {
            if !volume.releasing.contains(&attachment) {
                return Err(Trouble::new(RELEASING, "the node has not been told of the release yet"));
            }
            if volume.record.is_none() { Ok(()) } else { Err(in_the_way(volume)) }
        })
        .await?;
        let Some(point) = self.mount_without_record(key) else { return Ok(()) };
        let point = model::shell::word(&point.to_string_lossy());
        let why = format!("the agent has lost its record of a mount; run `umount {point}` on the node");
        Err(Trouble::new(RELEASING, why))
    }

    /// A record can be lost, so the kernel has the last word on whether a volume is mounted.
    fn mount_without_record(&self, key: &VolumeKey) -> Option<PathBuf> {
        let has_namesake = self
            .table
            .lock()
            .volumes
            .iter()
            .any(|(other, volume)| other.id == key.id && volume.record.is_some());
        let is_own =
            |inner: &Path| is_staging_path(inner, key) || !has_namesake && is_target_path(inner, &key.id);
        self.dirs.mount_points().into_iter().rfind(|(_, inner)| is_own(inner)).map(|(point, _)| point)
    }

    /// See [`model::csi::call::Call::Abandon`].
    pub(crate) async fn abandon(self: &Arc<Self>, key: &VolumeKey) -> Result<(), Trouble> {
        self.change(|table| {
            if let Some(volume) = table.volumes.get_mut(key).filter(|volume| volume.record.is_some()) {
                volume.abandoned = true;
            }
        });
        self.wait(key, ABANDON_WAIT, |volume| if volume.abandoned { Err(in_the_way(volume)) } else { Ok(()) })
            .await
    }

    /// Waits until `check` succeeds, and else returns its last error.
    async fn wait(
        &self,
        key: &VolumeKey,
        at_most: Duration,
        check: impl Fn(&Volume) -> Result<(), Trouble>,
    ) -> Result<(), Trouble> {
        let (until, mut changes) = (Instant::now() + at_most, self.changes());
        loop {
            let outcome = check(self.table.lock().volumes.get(key).unwrap_or(&Volume::default()));
            if outcome.is_ok() || timeout_at(until, changes.changed()).await.is_err() {
                return outcome;
            }
        }
    }
}

fn in_the_way(volume: &Volume) -> Trouble {
    let trouble = volume.obstacle().cloned().or_else(|| volume.mounted_by_other(RELEASING, None));
    // The leader repeats its question whatever the plugin has said.
    let trouble = trouble.unwrap_or_else(|| Trouble::new(RELEASING, "it is still staged"));
    Trouble { permanent: false, not_found: false, ..trouble }
}
