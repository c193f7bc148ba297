//! The pause between the decision to end a task, with which its services leave the catalogue, and its kill signal.

use std::sync::Arc;
use std::time::Duration;

use drivers::TaskHandle;
use model::Allocation;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::csi_plugin::PluginTask;
use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::lifecycle::KillReason;

impl TaskRunner {
    /// Stores and reports the decision, then sends the signal or sets its time. A restart or a pause has no `reason`.
    pub(super) async fn leave(
        &mut self,
        reason: Option<&KillReason>,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        let (group_ns, skip) = {
            let alloc = self.alloc.borrow();
            let group = alloc.group().and_then(|group| group.shutdown_delay_ns).unwrap_or(0);
            (group.max(0), alloc.desired_transition.skips_shutdown_delay())
        };
        // The group's delay lets traffic drain, so it does not apply when the group goes on or ends by itself.
        let from_outside = matches!(reason, Some(KillReason::Stopped | KillReason::Overtime));
        let group_ns = if from_outside { group_ns } else { 0 };
        let own_ns =
            if reason == Some(&KillReason::Shutdown) { 0 } else { self.task().shutdown_delay_ns.max(0) };
        if own_ns > 0 {
            self.row.state.push(event::shutdown_delay(now_ns(), own_ns, skip));
        }
        let is_needed = self.row.killing && self.plugin.as_ref().is_some_and(PluginTask::leave);
        if is_needed {
            self.row.state.push(event::waiting_for_unmounts(now_ns()));
        }
        self.save().await?;
        let delay = Duration::from_nanos(own_ns.saturating_add(group_ns).unsigned_abs());
        self.signal_at = (!delay.is_zero() && !skip).then(|| Instant::now() + delay);
        self.signal_at = self.signal_at.or(is_needed.then(Instant::now));
        if self.signal_at.is_none() {
            self.stop(handle).await;
        }
        Ok(())
    }
}

/// Waits until the delay is over or is skipped on request, and then until no unmount needs the plugin. Never returns
/// without a delay. Cancel-safe.
pub(super) async fn signal_due(
    at: Option<Instant>,
    mut alloc: watch::Receiver<Arc<Allocation>>,
    plugin: Option<&PluginTask>,
) {
    let Some(at) = at else { return std::future::pending().await };
    tokio::select! {
        () = sleep_until(at) => {}
        Ok(_) = alloc.wait_for(|alloc| alloc.desired_transition.skips_shutdown_delay()) => {}
    }
    if let Some(plugin) = plugin {
        plugin.is_spared(at).await;
    }
}
