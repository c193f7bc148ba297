//! One task of an allocation: its resources, usage and events.

use crate::output;
use crate::view::bytes;
use api::allocations::{Allocation, TaskState};
use api::job::TaskGroup;
use model::job::VolumeKind;

/// Events shown for a task.
const EVENTS_MAX: usize = 25;
const MIB: u64 = 1024 * 1024;

/// A task's current resource usage.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Usage {
    pub cpu_mhz: f64,
    pub memory_bytes: u64,
}

/// The lines about one task. `usage` is missing when the task does not run or its node does not answer.
pub fn section(alloc: &Allocation, name: &str, state: &TaskState, usage: Option<Usage>) -> String {
    let lifecycle = lifecycle(alloc, name).map(|hook| format!(" ({hook})")).unwrap_or_default();
    format!(
        "Task {name:?}{lifecycle} is {:?}\nTask Resources:\n{}\n\n{}{}",
        state.state,
        resources(alloc, name, usage),
        csi_volumes(alloc, name).unwrap_or_default(),
        events(state)
    )
}

/// The allocation's task group in its job.
pub(crate) fn group(alloc: &Allocation) -> Option<&TaskGroup> {
    let groups = alloc.job.as_ref()?.task_groups.as_ref()?;
    groups.iter().find(|group| group.name.as_deref() == Some(&alloc.task_group))
}

/// The task's lifecycle label, such as `prestart` or `prestart sidecar`.
pub(super) fn lifecycle(alloc: &Allocation, name: &str) -> Option<String> {
    let tasks = group(alloc)?.tasks.as_ref()?;
    let task = tasks.iter().find(|task| task.name.as_deref() == Some(name))?;
    let lifecycle = task.lifecycle.as_ref()?;
    let sidecar = if lifecycle.sidecar { " sidecar" } else { "" };
    Some(format!("{}{sidecar}", lifecycle.hook))
}

/// The table of the CSI volumes that the task mounts, with an empty line after it.
fn csi_volumes(alloc: &Allocation, name: &str) -> Option<String> {
    let group = group(alloc)?;
    let task = group.tasks.as_ref()?.iter().find(|task| task.name.as_deref() == Some(name))?;
    let mut rows = vec![["ID", "Read Only"].map(str::to_owned)];
    for mount in &task.volume_mounts {
        let volume = group.volumes.get(&mount.volume).filter(|volume| volume.kind == VolumeKind::Csi);
        rows.extend(
            volume.map(|volume| [mount.volume.clone(), (mount.read_only || volume.read_only).to_string()]),
        );
    }
    (rows.len() > 1).then(|| format!("CSI Volumes:\n{}\n\n", output::list(&rows)))
}

fn resources(alloc: &Allocation, name: &str, usage: Option<Usage>) -> String {
    let given = &alloc.allocated_resources;
    let (cpu, memory, memory_max) = given
        .tasks
        .get(name)
        .map_or((0, 0, 0), |task| (task.cpu.cpu_shares, task.memory.memory_mb, task.memory.memory_max_mb));
    let size = |mib: i64| bytes(u64::try_from(mib).unwrap_or(0).saturating_mul(MIB));
    let (cpu_used, memory_used) = match usage {
        Some(usage) => (format!("{:.0}/", usage.cpu_mhz.floor()), format!("{}/", bytes(usage.memory_bytes))),
        None => (String::new(), String::new()),
    };
    let mut rows = vec![
        ["CPU", "Memory", "Disk", "Addresses"].map(str::to_owned),
        [
            format!("{cpu_used}{cpu} MHz"),
            format!("{memory_used}{}", size(memory)),
            size(given.shared.disk_mb),
            String::new(),
        ],
    ];
    if memory_max > memory {
        rows.push([String::new(), format!("Max: {}", size(memory_max)), String::new(), String::new()]);
    }
    output::list_with_blanks(&rows)
}

fn events(state: &TaskState) -> String {
    let block = output::key_values(&[
        ("Started At", output::absolute_text(state.started_at.as_deref())),
        ("Finished At", output::absolute_text(state.finished_at.as_deref())),
        ("Total Restarts", state.restarts.to_string()),
        ("Last Restart", output::absolute_text(state.last_restart.as_deref())),
    ]);
    let mut rows = vec![["Time", "Type", "Description"].map(str::to_owned)];
    for event in state.events.iter().rev().take(EVENTS_MAX) {
        let text = if event.display_message.is_empty() { &event.message } else { &event.display_message };
        rows.push([output::absolute(event.time), event.kind.to_string(), text.clone()]);
    }
    format!("Task Events:\n{block}\n\nRecent Events:\n{}", output::list(&rows))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_above_the_reserved_memory_is_shown_under_it() {
        let shown = |max_mib: i64| {
            let web = serde_json::json!({ "Memory": { "MemoryMB": 256, "MemoryMaxMB": max_mib } });
            let alloc = serde_json::json!({ "AllocatedResources": { "Tasks": { "web": web } } });
            resources(&serde_json::from_value(alloc).unwrap(), "web", None)
        };
        assert_eq!(shown(512).lines().nth(2).map(str::trim_end), Some("       Max: 512 MiB"));
        assert_eq!([0, 256].map(|max_mib| shown(max_mib).lines().count()), [2, 2]);
    }
}
