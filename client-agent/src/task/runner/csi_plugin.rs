//! Probes a running task that is a CSI plugin, and keeps it up while stopping allocations need it for their unmounts.

use std::future;
use std::sync::Arc;
use std::time::Duration;

use model::csi::Trouble;
use model::{AllocId, EventKind};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::node::csi::plugins::{Membership, Plugin};
use crate::node::csi::{Csi, opening};
use crate::task::csi_plugin::PluginSite;
use crate::task::event;

/// The longest pause between two probes of a healthy plugin.
const PROBE_EVERY: Duration = Duration::from_secs(10);
/// The pauses between the probes of a plugin that is not healthy grow from the first of these to the second.
const RETRY_PAUSES: (Duration, Duration) = (Duration::from_millis(10), Duration::from_secs(1));
/// How long a plugin's kill signal waits for unmounts. It is twice the longest usual `kill_timeout`.
const UNMOUNT_WAIT: Duration = Duration::from_secs(60);

/// A plugin's task, from its first start until it is dead.
pub(crate) struct PluginTask {
    csi: Arc<Csi>,
    alloc: AllocId,
    id: String,
    membership: Membership,
}

/// The probes of one start. They end when this is dropped.
pub(super) struct Probes {
    changes: mpsc::Receiver<Result<Arc<Plugin>, Trouble>>,
    _probing: AbortOnDropHandle<()>,
    /// When the task is restarted unless it has been healthy.
    deadline: Option<Instant>,
    last_fault: String,
}

pub(super) enum Health {
    Healthy(Arc<Plugin>),
    Unhealthy(String),
    TimedOut(String),
}

impl TaskRunner {
    /// `None` for a task that is no plugin.
    pub(super) fn probe_plugin(&mut self) -> Option<Probes> {
        let (csi, site) = (Arc::clone(&self.context.inputs.csi), self.site(0));
        let plugin = PluginSite::of(&csi.dirs, &site, self.driver()?.abilities().root)?;
        self.plugin.get_or_insert_with(|| {
            let (alloc, id) = (site.alloc.id, plugin.id.clone());
            PluginTask { membership: csi.plugins.join(alloc), csi, alloc, id }
        });
        // A restart would not mend its storage, and would break the mounts that its process serves.
        let mut own_events =
            self.row.state.events.iter().filter(|event| event.time_ns >= self.row.state.started_at_ns);
        let was_healthy = own_events.any(|event| event.kind == EventKind::PluginBecameHealthy);
        let deadline = Instant::now().checked_add(plugin.health_timeout).filter(|_| !was_healthy);
        let (sender, changes) = mpsc::channel(1);
        let _probing = runtime::task::spawn_owned("plugin-health", probe(plugin, sender));
        Some(Probes { changes, _probing, deadline, last_fault: "Probe: no answer".to_owned() })
    }

    pub(super) async fn plugin_is(&mut self, health: Health) -> Result<(), RunnerCancelled> {
        let Some(PluginTask { membership, id, .. }) = &self.plugin else { return Ok(()) };
        match health {
            Health::Healthy(plugin) => {
                membership.set_healthy(plugin);
                self.note(event::plugin_healthy(now_ns(), id)).await
            }
            Health::Unhealthy(why) => {
                let why = self.redaction().text(&why);
                log!(warn, self, plugin = id, why, "CSI plugin is not healthy");
                let event = event::plugin_unhealthy(now_ns(), &why);
                membership.set_unhealthy(why);
                self.note(event).await
            }
            Health::TimedOut(_) if self.row.killing => Ok(()),
            Health::TimedOut(why) => {
                let why = format!("CSI plugin did not become healthy within its health_timeout: {why}");
                self.end_for_restart(&self.redaction().text(&why), false).await
            }
        }
    }

    pub(super) fn plugin_has_ended(&self) {
        self.plugin
            .iter()
            .for_each(|plugin| plugin.membership.set_unhealthy("its task has ended".to_owned()));
    }
}

impl PluginTask {
    /// Says that the task has been told to stop, and returns true if an unmount needs it first.
    pub(super) fn leave(&self) -> bool {
        self.membership.set_leaving();
        self.is_needed()
    }

    fn is_needed(&self) -> bool {
        self.membership.gets_node_calls() && self.csi.mounts.awaits_unmounts(&self.id, self.alloc)
    }

    /// Waits until no unmount needs the plugin, or for [`UNMOUNT_WAIT`] after `since`. Cancel-safe.
    pub(super) async fn is_spared(&self, since: Instant) {
        let (mut mounts, mut plugins) = (self.csi.mounts.changes(), self.csi.plugins.changes());
        let waiting = async {
            while self.is_needed() {
                tokio::select! {
                    _ = mounts.changed() => {}
                    _ = plugins.changed() => {}
                }
            }
        };
        // After that time, the unmounts wait for the next instance.
        let _ = timeout_at(since + UNMOUNT_WAIT, waiting).await;
    }
}

/// Waits for the plugin's health to change; never returns for another task. Cancel-safe.
pub(super) async fn next(current: &mut Option<Probes>) -> Health {
    let Some(probes) = current else { return future::pending().await };
    loop {
        let change = match probes.deadline {
            Some(deadline) => timeout_at(deadline, probes.changes.recv()).await,
            None => Ok(probes.changes.recv().await),
        };
        match change {
            Ok(Some(Ok(plugin))) => {
                probes.deadline = None;
                return Health::Healthy(plugin);
            }
            // Every plugin needs a moment before it listens.
            Ok(Some(Err(trouble))) if probes.deadline.is_some() => probes.last_fault = trouble.to_string(),
            Ok(Some(Err(trouble))) => return Health::Unhealthy(trouble.to_string()),
            Ok(None) => return future::pending().await,
            Err(_) => {
                let fault = std::mem::take(&mut probes.last_fault);
                // The process is about to be killed, so a late success must not offer it for mounts.
                *current = None;
                return Health::TimedOut(fault);
            }
        }
    }
}

/// Sends each change. A plugin describes itself anew after a fault, because another process may answer now.
async fn probe(site: PluginSite, changes: mpsc::Sender<Result<Arc<Plugin>, Trouble>>) {
    let (mut pause, mut fault) = (RETRY_PAUSES.0, None);
    loop {
        let opened = async {
            opening::probe(&site.socket).await?;
            opening::describe(&site.socket, &site.kind).await
        };
        let trouble = match opened.await {
            Ok(about) => {
                let plugin = Plugin {
                    id: site.id.clone(),
                    socket: site.socket.clone(),
                    base: site.base.clone(),
                    about,
                };
                // The receiver lives as long as this task.
                let _ = changes.send(Ok(Arc::new(plugin))).await;
                fault = None;
                next_fault(&site).await
            }
            Err(trouble) => trouble,
        };
        if fault.replace(trouble.clone()).as_ref() != Some(&trouble) {
            let _ = changes.send(Err(trouble)).await;
        }
        sleep(pause).await;
        pause = (pause + pause / 4).min(RETRY_PAUSES.1);
    }
}

async fn next_fault(site: &PluginSite) -> Trouble {
    loop {
        sleep((site.health_timeout / 3).clamp(RETRY_PAUSES.1, PROBE_EVERY)).await;
        if let Err(trouble) = opening::probe(&site.socket).await {
            return trouble;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn no_probe_counts_after_the_health_timeout() {
        let (late, changes) = mpsc::channel(1);
        let _probing = runtime::task::spawn_owned("plugin-health", future::pending());
        let mut probes =
            Some(Probes { changes, _probing, deadline: Some(Instant::now()), last_fault: String::new() });
        assert!(matches!(next(&mut probes).await, Health::TimedOut(_)));
        assert!(late.is_closed());
    }
}
