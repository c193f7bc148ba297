//! Tells the shipper of an allocation's tasks, and the servers of a sink that fails.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::condition::ConditionKind::LogsStuck;
use model::{AllocId, Allocation, TaskState};
use shipping::Shipper;
use sorting::Inserted;
use workdir::AllocDir;

use super::context::AllocContext;
use crate::node::live::LiveNode;
use crate::node::store::task_row::TaskRow;

/// A sink that fails for this long needs attention.
const PATIENCE: Duration = Duration::from_secs(60);
/// How often that is checked, and whether an ended allocation's files may go.
pub(super) const POLL: Duration = Duration::from_secs(2);
/// What the sinks get when the agent ends, also without a drain or after its deadline. It suffices for a syslog receipt.
const FINISH_TIME_MIN: Duration = Duration::from_secs(8);

impl AllocContext {
    pub(super) fn ship_logs_of(
        &self,
        alloc: &Allocation,
        root: &AllocDir,
        saved: &BTreeMap<String, TaskRow>,
    ) {
        let Some((shipper, group)) = self.shipper.as_ref().zip(alloc.group()) else { return };
        let node = self.tasks.node.now();
        let mut tasks = Vec::new();
        for task in group
            .tasks
            .iter()
            .filter(|task| !task.log_config.stays_on_node && workdir::valid_task_name(&task.name))
        {
            let meta = alloc.job.meta.iter().chain(group.meta.iter()).chain(task.meta.iter());
            let shipped = shipping::Task {
                alloc: alloc.id,
                name: task.name.clone(),
                root: root.clone(),
                namespace: alloc.namespace.clone(),
                job: alloc.job.registered_id().to_owned(),
                child_job: (!alloc.job.parent_id.is_empty()).then(|| alloc.job_id.clone()),
                group: group.name.clone(),
                node: node.name.clone(),
                node_id: node.id.text(),
                meta: meta.map(|(key, value)| (key.clone(), value.clone())).inserted(),
                file_bytes: task.log_config.max_file_size_mb.unsigned_abs() << 20,
                keeps_one_file: task.log_config.max_files <= 1,
            };
            tasks.push((shipped, saved.get(&task.name).map(|row| &row.state)));
        }
        shipper.add(tasks);
    }

    pub(super) fn ship_events_of(&self, alloc: AllocId, states: &BTreeMap<String, TaskState>) {
        let Some(shipper) = &self.shipper else { return };
        for (task, state) in states {
            shipper.note(alloc, task, state);
        }
    }

    pub(crate) async fn finish_shipping(&self, limit: Duration) {
        if let Some(shipper) = &self.shipper {
            self.tasks.cancel.run_until_cancelled(shipper.finish(limit.max(FINISH_TIME_MIN))).await;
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
            live.set_fault(LogsStuck, shipper.trouble(PATIENCE));
        }
    };
    tokio::select! {
        () = Arc::clone(&shipper).run() => {}
        () = report => {}
    }
}
