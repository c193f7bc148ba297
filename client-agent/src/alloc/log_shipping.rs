//! Tells the shipper of an allocation's tasks, and the servers of a sink that fails.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::condition::ConditionKind::LogsStuck;
use model::{AllocId, Allocation, TaskRunState, TaskState};
use shipping::Shipper;
use sorting::Inserted;
use workdir::AllocDir;

use super::context::AllocContext;
use crate::node::live::LiveNode;

/// A sink that fails for this long needs attention.
const PATIENCE: Duration = Duration::from_secs(60);
/// How often that is checked, and whether an ended allocation's files may go.
pub(super) const POLL: Duration = Duration::from_secs(2);

impl AllocContext {
    pub(super) fn ship_logs_of(&self, alloc: &Allocation, root: &AllocDir) {
        let Some((shipper, group)) = self.shipper.as_ref().zip(alloc.group()) else { return };
        let node = self.tasks.node.now();
        for task in group
            .tasks
            .iter()
            .filter(|task| !task.log_config.stays_on_node && workdir::valid_task_name(&task.name))
        {
            let meta = alloc.job.meta.iter().chain(group.meta.iter()).chain(task.meta.iter());
            shipper.add(shipping::Task {
                alloc: alloc.id,
                name: task.name.clone(),
                root: root.clone(),
                namespace: alloc.namespace.clone(),
                job: alloc.job_id.clone(),
                group: group.name.clone(),
                node: node.name.clone(),
                node_id: node.id.text(),
                meta: meta.map(|(key, value)| (key.clone(), value.clone())).inserted(),
                file_bytes: task.log_config.max_file_size_mb.unsigned_abs() << 20,
            });
        }
    }

    pub(super) fn ship_events_of(&self, alloc: AllocId, states: &BTreeMap<String, TaskState>) {
        let Some(shipper) = &self.shipper else { return };
        for (task, state) in states {
            let events = Vec::from_iter(
                state
                    .events
                    .iter()
                    .map(|event| (event.time_ns, event.kind.as_str(), &*event.display_message)),
            );
            // A task that starts may write before it counts as running.
            let has_exited =
                state.events.last().is_some_and(|event| event.kind == model::EventKind::Restarting);
            shipper.note(alloc, task, state.state != TaskRunState::Dead && !has_exited, &events);
        }
    }

    pub(super) fn has_shipped(&self, alloc: AllocId) -> bool {
        self.shipper.as_ref().is_none_or(|shipper| shipper.has_shipped(alloc))
    }
}

/// Never returns.
pub(crate) async fn run(shipper: Arc<Shipper>, live: Arc<LiveNode>) {
    let report = async {
        loop {
            tokio::time::sleep(POLL).await;
            // Each change is a write on the servers, so the first error stays.
            let first = live.now().fault(LogsStuck);
            live.set_fault(LogsStuck, shipper.failing_sink(PATIENCE).map(|why| first.unwrap_or(why)));
        }
    };
    tokio::select! {
        () = Arc::clone(&shipper).run() => {}
        () = report => {}
    }
}
