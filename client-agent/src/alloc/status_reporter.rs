//! Publishes an allocation's status within the agent, and queues it for the servers when it changes.

use std::sync::Arc;

use model::{AllocUpdate, Allocation, ClientStatus, ServiceRegistration};
use tokio::sync::watch;
use tracing::{Span, info_span};

use super::client_status;
use super::task_set::TaskSet;
use crate::alloc::outbox::Outbox;
use crate::clock::now_ns;
use crate::node::store::rows::AllocRow;

pub(super) struct StatusReporter {
    outbox: Arc<Outbox>,
    published: watch::Sender<AllocUpdate>,
    last_sent: Option<AllocUpdate>,
    traceparent: String,
    /// Open while the allocation is pending.
    span: Option<Span>,
}

impl StatusReporter {
    /// `acknowledged` is the last update that the servers accepted before the agent restarted.
    pub(super) fn new(outbox: Arc<Outbox>, alloc: &Allocation, acknowledged: Option<AllocUpdate>) -> Self {
        let span = info_span!("client.alloc", otel.kind = "consumer", alloc = %alloc.id, job = alloc.job_id, group = alloc.task_group);
        runtime::trace::set_parent(&span, &alloc.trace);
        StatusReporter {
            outbox,
            published: watch::Sender::new(AllocUpdate { id: alloc.id, ..AllocUpdate::default() }),
            last_sent: acknowledged,
            traceparent: span.in_scope(runtime::trace::current_traceparent),
            span: Some(span),
        }
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<AllocUpdate> {
        self.published.subscribe()
    }

    /// The W3C traceparent of the allocation's span; `None` when tracing is off.
    pub(super) fn traceparent(&self) -> Option<&str> {
        (!self.traceparent.is_empty()).then_some(self.traceparent.as_str())
    }

    /// Makes the next report reach the servers even if nothing has changed.
    pub(super) fn force_resend(&mut self) {
        self.last_sent = None;
    }

    /// Reports the current status. The row and the task states must already be saved. The end of an allocation
    /// frees its claims, so it is held back until the volumes are `unmounted`.
    pub(super) fn report(
        &mut self,
        row: &AllocRow,
        tasks: &TaskSet,
        services: Option<Vec<ServiceRegistration>>,
        network_ip: &str,
        why_not_ended: Option<&str>,
        halts: bool,
    ) {
        let was_running = self.published.borrow().client_status == ClientStatus::Running;
        let (client_status, description) = match why_not_ended.filter(|_| tasks.all_dead()) {
            Some(why) if tasks.any_started() => (ClientStatus::Running, why),
            Some(why) => (ClientStatus::Pending, why),
            None if tasks.roles().is_empty() => {
                (ClientStatus::Failed, "The job holds no task for this allocation")
            }
            None if row.overtime && tasks.all_dead() => (ClientStatus::Complete, model::alloc::OUT_OF_TIME),
            // The servers give up a pending allocation on a silent node, whatever its `disconnect` block says.
            None if halts && was_running && !tasks.all_dead() => {
                (ClientStatus::Running, model::alloc::SHUTTING_DOWN)
            }
            None => client_status::rollup(tasks.states()),
        };
        let update = AllocUpdate {
            id: row.alloc.id,
            services,
            client_status,
            client_description: description.to_owned(),
            task_states: tasks.states().iter().map(|(name, state)| (name.clone(), state.clone())).collect(),
            healthy: row.health.healthy,
            judged_again: row.health.judged_again,
            deployment_id: row.health.deployment_id,
            health_timestamp_ns: row.health.decided_at_ns,
            restart: row.rolling.report(),
            network_address: network_ip.parse().ok().filter(|_| !tasks.all_dead()),
            found_files: row.alloc.found_files().cloned(),
            modify_time_ns: now_ns(),
        };
        if client_status != ClientStatus::Pending {
            self.span = None;
        }
        self.published.send_replace(update.clone());
        let same = |last: &AllocUpdate| {
            update == AllocUpdate { modify_time_ns: update.modify_time_ns, ..last.clone() }
        };
        if self.last_sent.as_ref().is_some_and(same) {
            return;
        }
        self.last_sent = Some(update.clone());
        // The servers need no updates for an allocation that they no longer list.
        if !row.forget {
            self.outbox.put(update, self.traceparent.clone());
        }
    }
}
