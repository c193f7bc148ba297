//! Lets one controller call for a volume run at a time, and refuses the late calls of a deposed leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::csi::Trouble;
use model::csi::call::ControllerCall;
use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;

use super::messages::external_name;

/// How long the index of a call is remembered. No request is on its way for that long.
const MEMORY: Duration = Duration::from_secs(300);

#[derive(Default)]
pub(super) struct Turns(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// By plugin, and by the provider's id or name for the volume.
    volumes: BTreeMap<(String, String), Volume>,
    /// How many volumes the last sweep left.
    kept: usize,
}

#[derive(Default)]
struct Volume {
    turn: Arc<tokio::sync::Mutex<()>>,
    /// The index of the last attach or detach, and when that began.
    last: Option<(u64, Instant)>,
}

impl Volume {
    fn last_index(&self) -> Option<u64> {
        self.last.filter(|(_, at)| at.elapsed() < MEMORY).map(|(index, _)| index)
    }
}

impl Turns {
    /// Waits for the earlier calls about the same volume. The turn lasts until the result is dropped.
    pub(super) async fn take(
        &self,
        plugin: &str,
        index: u64,
        call: &ControllerCall,
    ) -> Result<Option<OwnedMutexGuard<()>>, Trouble> {
        let Some(volume) = subject(call) else { return Ok(None) };
        let key = (plugin.to_owned(), volume.to_owned());
        let turn = self.turn_of(&key).lock_owned().await;
        if matches!(call, ControllerCall::Attach { .. } | ControllerCall::Detach { .. }) {
            let mut known = self.0.lock();
            let volume = known.volumes.entry(key).or_default();
            if let Some(last) = volume.last_index().filter(|last| *last > index) {
                let why = format!(
                    "it was decided at index {index}, and a call of index {last} has been made since"
                );
                return Err(Trouble::new(call.name(), why));
            }
            volume.last = Some((index, Instant::now()));
        }
        Ok(Some(turn))
    }

    pub(super) fn forget_indexes(&self) {
        self.0.lock().volumes.values_mut().for_each(|volume| volume.last = None);
    }

    fn turn_of(&self, key: &(String, String)) -> Arc<tokio::sync::Mutex<()>> {
        let mut known = self.0.lock();
        // Sweeping only when the map has doubled keeps the cost of a call constant.
        if known.volumes.len() > 2 * known.kept {
            known
                .volumes
                .retain(|_, volume| Arc::strong_count(&volume.turn) > 1 || volume.last_index().is_some());
            known.kept = known.volumes.len();
        }
        Arc::clone(&known.volumes.entry(key.clone()).or_default().turn)
    }
}

fn subject(call: &ControllerCall) -> Option<&str> {
    use ControllerCall as Call;
    match call {
        Call::Create { volume } => Some(external_name(volume)),
        Call::Validate { volume } | Call::Expand { volume, .. } | Call::Attach { volume, .. } => {
            Some(&volume.external_id)
        }
        Call::Delete { external_id, .. }
        | Call::Detach { external_id, .. }
        | Call::CreateSnapshot { external_id, .. } => Some(external_id),
        Call::DeleteSnapshot { id, .. } => Some(id),
        Call::ListVolumes { .. } | Call::ListSnapshots { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn detach(volume: &str) -> ControllerCall {
        ControllerCall::Detach {
            external_id: volume.into(),
            external_node_id: "n".into(),
            secrets: Default::default(),
        }
    }

    #[tokio::test]
    async fn calls_take_turns_and_older_ones_are_refused() {
        let (turns, call) = (Turns::default(), detach("v"));
        let first = turns.take("p", 7, &call).await.unwrap();
        for other in 0..10 {
            turns.take("p", 1, &detach(&other.to_string())).await.unwrap();
        }
        assert!(turns.take("p", 8, &call).now_or_never().is_none());
        drop(first);
        assert!(!turns.take("p", 6, &call).await.unwrap_err().permanent);
        turns.take("p", 7, &call).await.unwrap();
        turns.forget_indexes();
        turns.take("p", 2, &call).await.unwrap();
        for volume in turns.0.lock().volumes.values_mut() {
            volume.last = volume.last.and_then(|(index, at)| Some((index, at.checked_sub(MEMORY)?)));
        }
        turns.take("p", 1, &call).await.unwrap();
    }
}
