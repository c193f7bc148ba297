//! Writes a story's group as a job.

use std::sync::Arc;

use model::Job;
use serde_json::{Value, json};

use super::invent::{Group, Task};
use super::machine::DRIVER;

pub(super) const KILL_TIMEOUT_MS: i64 = 3_000;
pub(super) const GRACE_MS: i64 = 6_000;
/// The name of the group's service. That of a task is the task's name.
pub(super) const GROUP_SERVICE: &str = "group";
const MS: i64 = 1_000_000;

pub(super) fn of(group: &Group) -> Arc<Job> {
    let check = json!({
        "Type": "script", "Command": "check", "TaskName": "main", "Interval": 1_000 * MS, "Timeout": 1_000 * MS,
        "CheckRestart": {"Limit": 2, "Grace": GRACE_MS * MS},
    });
    let restart = json!({
        "Attempts": group.attempts, "Delay": group.restart_delay_ms * MS, "Interval": 3_600_000 * MS, "Mode": "fail",
    });
    let job = json!({
        "ID": "story",
        "Type": if group.is_batch { "batch" } else { "service" },
        "TaskGroups": [{
            "Name": "g",
            "ShutdownDelay": group.delay_ms * MS,
            "EphemeralDisk": {"Sticky": group.is_sticky},
            "Services": [{"Name": GROUP_SERVICE, "Checks": Vec::from_iter(group.has_check.then_some(check))}],
            "Tasks": Vec::from_iter(group.tasks.iter().map(|spec| task(spec, &restart))),
        }],
    });
    let job: api::job::Job = api::json::from_slice(job.to_string().as_bytes()).unwrap();
    Arc::new(job.into_model().unwrap())
}

fn task(task: &Task, restart: &Value) -> Value {
    let template = json!({
        "EmbeddedTmpl": "{{ with nomadVar \"nomad/jobs\" }}{{ .value }}{{ end }}",
        "DestPath": "local/value",
        "Splay": 0,
    });
    json!({
        "Name": task.name,
        "Driver": DRIVER,
        "Leader": task.is_leader,
        "Lifecycle": (!task.hook.is_empty()).then(|| json!({"Hook": task.hook, "Sidecar": task.is_sidecar})),
        "ShutdownDelay": task.delay_ms * MS,
        "KillTimeout": KILL_TIMEOUT_MS * MS,
        "RestartPolicy": restart,
        "Services": [{"Name": task.name}],
        "Templates": Vec::from_iter(task.has_template.then_some(template)),
    })
}
