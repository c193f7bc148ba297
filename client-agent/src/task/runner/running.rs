//! Waits for a running task to exit, and meanwhile for everything that may signal, restart or stop it.

use std::sync::Arc;

use drivers::TaskHandle;
use futures::StreamExt;
use supervisor::ExitResult;
use tokio_util::task::AbortOnDropHandle;

use super::{Control, RunnerCancelled, TaskRunner, csi_plugin};
use crate::clock::now_ns;
use crate::node::task_addresses::HostTask;
use crate::task::config::TaskSite;
use crate::task::lifecycle::{KillReason, Standing};
use crate::task::mesh::{Feed, pulse, upstreams};
use crate::task::vault_token::Token;
use crate::task::warnings::Warnings;
use crate::task::{
    consul_token, event, identities, ingress, schedule, short_names, template_changes, unkept_files,
};

impl TaskRunner {
    pub(super) async fn running(&mut self) -> Result<(), RunnerCancelled> {
        let Some(handle) = self.handle.clone() else { return self.recover().await };
        let mut probes = self.probe_plugin();
        self.hold_cores();
        let mut held = self.context.inputs.cores.changes();
        // Force an update, because core reservations may have changed while the agent was down.
        held.mark_changed();
        let site = self.site(self.row.generation);
        self.serve_api();
        if let Err(error) = self.serve_api_port() {
            log!(warn, self, %error, "cannot open the task's API port");
        }
        let (warnings, mut warned) = Warnings::channel();
        let (_feeding, mut calls) = (self.feed_proxy(&site, warnings.clone()), upstreams::follow(&site));
        let mut unkept = unkept_files::follow(&site.alloc, &self.row.state, &handle);
        let mut frozen = pulse::until_frozen(&site);
        let _discovery = (self.follow_short_names(warnings), self.claim_address(&site.network.ip));
        self.host_task = handle.pid().and_then(|pid| self.claim_host_task(Some(pid)));
        let _keeping = ingress::keep(&self.context, &site, handle.pid());
        let _noting = self.note_host_volumes();
        let overlay_pid = handle.pid().filter(|_| self.has_overlays());
        let user = || self.driver().map(|driver| self.config(driver.as_ref()).user).unwrap_or_default();
        let mut renewals = identities::follow(&self.context, &site, overlay_pid, user);
        let mut logins = consul_token::renewals(Arc::clone(&self.context), &site);
        let (rendered, vault) = (self.templates.take(), self.vault_token());
        let mut new_tokens = vault.as_deref().map(Token::replacements);
        let mut following = self.driver().map(|driver| {
            template_changes::follow(&self.context, &site, driver, rendered, vault.as_deref(), overlay_pid)
        });
        loop {
            let stays = self.row.standing() == Standing::Staying;
            let spared = async {
                self.plugin.as_ref()?.is_spared(self.unmounts_since?).await;
                Some(())
            };
            tokio::select! {
                exit = handle.wait() => return self.ended(&exit, handle.clone()).await,
                () = self.halt.begun(), if !self.row.halting => {
                    self.row.halt(now_ns());
                    self.leave(stays).await?;
                }
                Some(()) = spared => {
                    self.unmounts_since = None;
                    self.send_kill_signal(handle.as_ref()).await;
                }
                Some(how) = async { Some(self.handover.as_mut()?.await.unwrap_or_default()) } => {
                    self.end_handover(&how, handle.as_ref()).await?;
                }
                Some(event) = calls.next(), if stays => if upstreams::is_news(&event, &self.row.state) {
                    self.note(event).await?;
                },
                Some(event) = unkept.next(), if stays => self.note(event).await?,
                Some(warning) = warned.recv(), if stays => self.note(event::warning(now_ns(), warning)).await?,
                () = &mut frozen, if stays => self.restart_frozen().await?,
                health = csi_plugin::next(&mut probes) => self.plugin_is(health).await?,
                Ok(()) = held.changed(), if self.hold.is_none() => self.rebind(handle.as_ref()).await,
                () = schedule::until(self.alloc.clone(), &site.task.name, false), if stays => {
                    self.row.set_paused(true, now_ns());
                    self.leave(true).await?;
                }
                change = template_changes::next(&mut following), if stays => {
                    self.change(change, handle.as_ref()).await?;
                }
                Some(login) = logins.next(), if stays => self.renewed("Consul", login, handle.as_ref()).await?,
                renewed = renewals.next(), if stays => self.renewed("Identity", &renewed, handle.as_ref()).await?,
                Some(()) = async { new_tokens.as_mut()?.changed().await.ok() }, if stays => {
                    let block = site.task.vault.clone().unwrap_or_default();
                    let (mode, signal) = (block.change_mode.unwrap_or_default(), block.change_signal.unwrap_or_default());
                    self.token_changed("Vault: new Vault token acquired", &mode, &signal, handle.as_ref()).await?;
                }
                control = self.control.recv() => self.obey(control.ok_or(RunnerCancelled)?, handle.as_ref()).await?,
            }
        }
    }

    async fn renewed(
        &mut self,
        kind: &str,
        identity: &model::job::WorkloadIdentity,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        let why = format!("Identity[{}]: new {kind} token acquired", identity.name);
        self.token_changed(&why, &identity.change_mode, &identity.change_signal, handle).await
    }

    /// The job is not at fault, so this uses none of its restart attempts.
    async fn restart_frozen(&mut self) -> Result<(), RunnerCancelled> {
        self.row.restart_asked = true;
        self.end_for_restart("The proxy is frozen", true).await
    }

    fn feed_proxy(&self, site: &TaskSite, warnings: Warnings) -> Option<AbortOnDropHandle<()>> {
        // The task's preparation has reported settings that cannot be used.
        let feed = site.task.proxy_for().and_then(|_| Feed::new(&self.context, site).ok())?;
        Some(runtime::task::spawn_owned("mesh-feed", feed.follow(warnings)))
    }

    /// A task that has started with short names keeps them current, also after the key is turned off.
    fn follow_short_names(&self, warnings: Warnings) -> Option<AbortOnDropHandle<()>> {
        let driver = short_names::last(&self.dirs).and_then(|_| self.driver())?;
        let (context, config) = (Arc::clone(&self.context), self.config(driver.as_ref()));
        Some(runtime::task::spawn_owned(
            "short-names",
            short_names::follow(context, driver, config, self.alloc.clone(), warnings),
        ))
    }

    fn claim_address(&self, of_group: &str) -> Option<Arc<str>> {
        let address = self.row.address.as_ref().map_or(of_group, |own| &own.ip).parse().ok()?;
        Some(self.context.addresses.as_ref()?.claim(address, &self.alloc.borrow().namespace))
    }

    /// Tells DNS of a task in the machine's network.
    pub(super) fn claim_host_task(&self, pid: Option<i32>) -> Option<Arc<HostTask>> {
        let (addresses, task) = (self.context.addresses.as_ref()?, self.task());
        let is_container = matches!(task.driver.as_str(), "docker" | "podman");
        let shares_network = match task.config.get("network_mode").filter(|_| is_container) {
            Some(mode) => mode.as_str() == Some("host"),
            None => {
                !is_container && self.network.borrow().as_ref().is_none_or(|network| network.ip.is_empty())
            }
        };
        let namespace = self.alloc.borrow().namespace.clone();
        shares_network.then(|| addresses.claim_for_host_task(HostTask { namespace, pid }))
    }

    async fn ended(&mut self, exit: &ExitResult, handle: Arc<dyn TaskHandle>) -> Result<(), RunnerCancelled> {
        (self.hold, self.unmounts_since, self.handle, self.handover) = (None, None, None, None);
        self.plugin_has_ended();
        if self.halt.has_begun() {
            self.row.halt(now_ns());
        }
        self.note_exit(exit);
        self.save().await?;
        self.acknowledge(handle).await;
        Ok(())
    }

    fn has_overlays(&self) -> bool {
        self.driver().is_some_and(|driver| driver.abilities().root == drivers::Root::Own)
    }

    /// Moves the task to the cores that no other task has reserved.
    async fn rebind(&mut self, handle: &dyn TaskHandle) {
        let cores = self.cores();
        if self.started_on.replace(cores.clone()).as_ref() != Some(&cores)
            && let Err(error) = handle.bind(cores).await
        {
            log!(warn, self, %error, "cannot update the task's CPU affinity");
        }
    }

    async fn obey(&mut self, control: Control, handle: &dyn TaskHandle) -> Result<(), RunnerCancelled> {
        match control {
            Control::Start => Ok(()),
            Control::Kill(_) | Control::Restart { .. } if self.row.killing => Ok(()),
            Control::Kill(reason) => {
                self.row.kill(&reason, self.kill_timeout_ns(), now_ns());
                self.leave(reason != KillReason::Shutdown).await
            }
            Control::EndProcess { generation } => {
                if generation == self.row.generation && !self.begin_handover().await? {
                    self.end_process(handle).await;
                }
                Ok(())
            }
            Control::Signal(signal) => self.signal(event::signaling(now_ns()), Some(signal), handle).await,
            Control::RestartInTurn { generation } => self.restart_in_turn(generation).await,
            Control::Note(event) => self.note(event).await,
            Control::Restart { why, failure, in_order, .. } => {
                self.row.restart_asked = !failure;
                self.row.restart_anew |= in_order;
                self.end_for_restart(&why, self.role.proxy && !self.row.restart_anew).await
            }
        }
    }
}
