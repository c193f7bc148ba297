//! Ends a running task's process. The allocation runner withdraws services, and says when the delays have passed.

use drivers::TaskHandle;
use supervisor::parse_signal;
use tokio::time::Instant;

use super::csi_plugin::PluginTask;
use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;

/// How long the open connections of a proxy get when it restarts alone. Its callers wait two seconds for the next one.
const PROXY_RESTART_MS: u64 = 500;

impl TaskRunner {
    /// Stores and reports the decision to kill, restart or pause the task.
    pub(super) async fn leave(&mut self, has_delay: bool) -> Result<(), RunnerCancelled> {
        let own_ns = self.task().shutdown_delay_ns;
        if has_delay && own_ns > 0 {
            let skip = self.alloc.borrow().desired_transition.skips_shutdown_delay();
            self.row.state.push(event::shutdown_delay(now_ns(), own_ns, skip));
        }
        if self.awaits_unmounts() {
            self.row.state.push(event::waiting_for_unmounts(now_ns()));
        }
        self.save().await
    }

    /// A restart does not wait for unmounts: the next start serves them.
    fn awaits_unmounts(&self) -> bool {
        self.row.killing && self.plugin.as_ref().is_some_and(PluginTask::leave)
    }

    pub(super) async fn end_process(&mut self, handle: &dyn TaskHandle) {
        self.unmounts_since = self.awaits_unmounts().then(Instant::now);
        if self.unmounts_since.is_none() {
            self.send_kill_signal(handle).await;
        }
    }

    pub(super) async fn send_kill_signal(&self, handle: &dyn TaskHandle) {
        let signal = parse_signal(&self.task().kill_signal).map(|signal| signal as i32);
        let mut timeout_ms = u64::try_from(self.kill_timeout_ns() / 1_000_000).unwrap_or(0);
        if self.role.proxy && self.row.departure().is_some_and(|departure| !departure.withdraws_group) {
            timeout_ms = timeout_ms.min(PROXY_RESTART_MS);
        }
        if let Err(error) = handle.stop(signal, timeout_ms).await {
            log!(error, self, %error, "cannot stop the task");
        }
        log!(trace, self, "stop requested");
    }
}
