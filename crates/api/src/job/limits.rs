//! Checks a job against `model::job::limits`. This comes before its defaults are filled in, because they copy names
//! and other texts into every block below.

use model::job::HealthCheck;
use model::job::limits::{GROUPS_MAX, NAME_MAX, OF_GROUP_MAX, OF_JOB_MAX};

use super::block::{Migrate, Reschedule, Update};
use super::group::Network;
use super::{Job, Task, TaskGroup};

impl Job {
    /// Names the first limit that the job is past.
    pub(super) fn check_limits(&self) -> Result<(), String> {
        let groups = self.task_groups.as_deref().unwrap_or_default();
        count("the job", "task groups", groups.len(), GROUPS_MAX)?;
        count("the job", "tasks", groups.iter().map(|group| tasks(group).len()).sum(), OF_JOB_MAX)?;
        let ports = groups
            .iter()
            .flat_map(networks)
            .map(|network| network.dynamic_ports.len() + network.reserved_ports.len());
        count("the job", "ports", ports.sum(), OF_JOB_MAX)?;
        let all_services = || groups.iter().flat_map(TaskGroup::all_services);
        count("the job", "services", all_services().count(), OF_JOB_MAX)?;
        count("the job", "checks", all_services().map(|service| service.checks.len()).sum(), OF_JOB_MAX)?;
        text("the job's ID", self.id.as_deref())?;
        text("the job's type", self.kind.as_deref())?;
        text("the job's name", self.name.as_deref())?;
        text("the job's namespace", self.namespace.as_deref())?;
        policies(self.update.as_ref(), self.migrate.as_ref(), self.reschedule.as_ref())?;
        groups.iter().try_for_each(check_group)
    }
}

fn check_group(group: &TaskGroup) -> Result<(), String> {
    count("a group", "tasks", tasks(group).len(), OF_GROUP_MAX)?;
    count("a group", "services", group.all_services().count(), OF_GROUP_MAX)?;
    count("a group", "volume blocks", group.volumes.len(), OF_GROUP_MAX)?;
    text("a group's name", group.name.as_deref())?;
    text("a restart mode", group.restart_policy.as_ref().and_then(|policy| policy.mode.as_deref()))?;
    tasks(group).iter().try_for_each(|task| text("a task's name", task.name.as_deref()))?;
    networks(group).try_for_each(|network| text("a network's mode", Some(&network.mode)))?;
    let mut ports =
        networks(group).flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports));
    ports.try_for_each(|port| text("a port's label", Some(&port.label)))?;
    group.all_services().try_for_each(|service| {
        text("a service's name", Some(&service.name))?;
        text("a service's port", Some(&service.port_label))?;
        text("a service's task", Some(&service.task_name))?;
        text("a service's on_update", Some(service.on_update.as_str()))
    })
}

fn policies(
    update: Option<&Update>,
    migrate: Option<&Migrate>,
    reschedule: Option<&Reschedule>,
) -> Result<(), String> {
    text("a health_check", update.and_then(|update| update.health_check.as_ref().map(HealthCheck::as_str)))?;
    text(
        "a health_check",
        migrate.and_then(|migrate| migrate.health_check.as_ref().map(HealthCheck::as_str)),
    )?;
    text("a delay_function", reschedule.and_then(|policy| policy.delay_function.as_deref()))
}

fn tasks(group: &TaskGroup) -> &[Task] {
    group.tasks.as_deref().unwrap_or_default()
}

fn networks(group: &TaskGroup) -> impl Iterator<Item = &Network> {
    let of_tasks =
        tasks(group).iter().flat_map(|task| &task.resources).flat_map(|resources| &resources.networks);
    group.networks.iter().chain(of_tasks)
}

fn count(owner: &str, what: &str, count: usize, max: usize) -> Result<(), String> {
    if count > max { Err(format!("{owner} has {count} {what}, and the limit is {max}")) } else { Ok(()) }
}

fn text(what: &str, text: Option<&str>) -> Result<(), String> {
    count(what, "bytes", text.map_or(0, str::len), NAME_MAX)
}
