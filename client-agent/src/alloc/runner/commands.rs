//! Carries out what the servers and the API ask of an allocation.

use std::time::Duration;

use model::ClientStatus;

use super::AllocRunner;
use crate::alloc::command::AllocCommand;
use crate::alloc::wait_for_predecessors::Predecessors;
use crate::task::lifecycle::KillReason;
use crate::task::runner::Control;

/// How long a restart waits for the drivers to find their tasks. A stop waits behind it.
const RECOVERY_LIMIT: Duration = Duration::from_secs(5);

impl AllocRunner {
    /// Errors from sending a reply are ignored: the requester may have disconnected.
    pub(super) async fn handle(&mut self, command: AllocCommand) {
        // A stop does not say whether the allocation has ended already, but the update that follows it does.
        let confirms = matches!(command, AllocCommand::Update(_) | AllocCommand::Forget);
        match command {
            AllocCommand::Update(alloc) => {
                // While this agent was refused, another machine may have reported on the allocation.
                if alloc.client_status == ClientStatus::Unknown || !self.record.is_confirmed() {
                    self.status.force_resend();
                }
                let is_readdressed = alloc.resources.ports != self.record.alloc().resources.ports;
                self.setup.follow_servers(&self.record.alloc(), &alloc);
                self.record.update(alloc).await;
                // A new version may let the two groups share their data.
                if self.predecessors.awaits_other_group() {
                    let (alloc, node) = (self.record.alloc(), self.context.tasks.node.now());
                    self.predecessors =
                        Predecessors::of(&alloc, &self.record.row().line, &self.context.registry, &node);
                }
                self.network.follow_mesh(&self.record.alloc()).await;
                if is_readdressed && !self.ends() {
                    self.network.readdress(self.record.alloc());
                }
            }
            AllocCommand::Doubt => self.record.doubt().await,
            AllocCommand::Stop { no_shutdown_delay } => self.record.stop(no_shutdown_delay).await,
            AllocCommand::Forget => self.record.mark_for_removal().await,
            AllocCommand::Signal { task, signal, reply } => {
                let _ = reply.send(self.tasks.signal(task.as_deref(), signal));
            }
            AllocCommand::Restart { task, why, failure, reply } => {
                let _ = reply.send(self.before_restart(failure).await.and_then(|()| match task {
                    Some(task) => self.tasks.restart(&task, why, failure),
                    None => self.tasks.restart_group(&why, failure, false, self.ends()),
                }));
            }
            AllocCommand::RestartAll { why, reply } => {
                let ready = self.before_restart(false).await;
                let _ =
                    reply.send(ready.and_then(|()| self.tasks.restart_group(&why, false, true, self.ends())));
            }
            AllocCommand::NoteTask { task, event } => _ = self.tasks.add_event(&task, event),
            AllocCommand::Note(event) => self.tasks.broadcast(&Control::Note(event)),
            AllocCommand::Collect(reply) => {
                let _ = reply.send(self.collect().await);
            }
            AllocCommand::Shutdown(done) => {
                self.shutdown = Some(done);
                self.tasks.broadcast(&Control::Kill(KillReason::Shutdown));
            }
        }
        if confirms && !self.halt.has_begun() {
            self.record.confirm();
        }
    }

    /// Waits until a new agent knows which tasks run, because a restart chooses by that. Refuses an operator's restart
    /// on a full disk: no task could start again, and the next agent would take the ordered exit for the task's own.
    async fn before_restart(&mut self, failure: bool) -> Result<(), String> {
        let recovered = async { while !self.tasks.are_recovered() && self.tasks.receive_reports().await {} };
        if tokio::time::timeout(RECOVERY_LIMIT, recovered).await.is_err() {
            return Err("the agent does not know yet which tasks run".to_owned());
        }
        match self.context.tasks.node.now().faults.cannot_write() {
            Some(why) if !failure => Err(format!("no task can start now: {why}")),
            _ => Ok(()),
        }
    }
}
