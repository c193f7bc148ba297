//! Decides whether a job change is in-place or destructive.
//!
//! An update is in-place if it changes neither how the tasks were started nor their assigned resources.

use std::collections::BTreeMap;

use model::job::{Connect, Constraint, Resources, Service};
use model::{Allocation, Job, Task, TaskGroup};
use sorting::Inserted;

/// True if the allocation's tasks differ from those of this version of its job.
pub(crate) fn needs_replacing(alloc: &Allocation, job: &Job, group: &TaskGroup) -> bool {
    let old = alloc.group().filter(|_| alloc.job_create_index == job.create_index);
    !alloc.is_of(job) && old.is_none_or(|old| destructive(&alloc.job, old, job, group))
}

/// True if the allocation's version may allow nodes that this version does not.
pub(crate) fn has_other_nodes(alloc: &Allocation, job: &Job, group: &TaskGroup) -> bool {
    fn constraints<'a>(job: &'a Job, group: &'a TaskGroup) -> impl Iterator<Item = &'a Constraint> {
        let of_tasks = group.tasks.iter().flat_map(|task| &task.constraints);
        job.constraints.iter().chain(&group.constraints).chain(of_tasks)
    }
    (&alloc.job.datacenters, &alloc.job.node_pool) != (&job.datacenters, &job.node_pool)
        || alloc.group().is_none_or(|old| constraints(&alloc.job, old).ne(constraints(job, group)))
}

/// True if this version has a check that the allocation does not run yet. That needs no restart, but can take the
/// allocation out of service just the same. Reordered checks count as new, which keeps the comparison linear.
pub(crate) fn has_new_checks(alloc: &Allocation, group: &TaskGroup) -> bool {
    fn checks(group: &TaskGroup) -> impl Iterator<Item = impl PartialEq> {
        group.all_services().flat_map(|service| {
            let target = (&service.name, &service.port_label, &service.address, &service.address_mode);
            service.checks.iter().map(move |check| (target, check))
        })
    }
    let mut running = alloc.group().into_iter().flat_map(checks);
    !checks(group).all(|new| running.any(|old| old == new))
}

/// True if the group's allocations must be replaced.
pub fn destructive(old_job: &Job, old: &TaskGroup, new_job: &Job, new: &TaskGroup) -> bool {
    old_job.forced_ns != new_job.forced_ns
        || old.tasks.len() != new.tasks.len()
        || old.ephemeral_disk != new.ephemeral_disk
        || old.networks != new.networks
        || old.volumes != new.volumes
        || old.max_run_duration != new.max_run_duration
        || old.consul != new.consul
        || meshed(&old.services) != meshed(&new.services)
        || replaced_tasks(old_job, old, new_job, new).next().is_some()
}

/// The old tasks that are gone, or that cannot be changed while they run.
pub fn replaced_tasks<'a>(
    old_job: &'a Job,
    old: &'a TaskGroup,
    new_job: &'a Job,
    new: &'a TaskGroup,
) -> impl Iterator<Item = &'a Task> {
    let tasks: BTreeMap<_, _> = new.tasks.iter().map(|task| (&task.name, task)).inserted();
    let (before, after) = (inherited_meta(old_job, old), inherited_meta(new_job, new));
    let differing: Vec<&String> =
        before.keys().chain(after.keys()).copied().filter(|key| before.get(key) != after.get(key)).collect();
    old.tasks.iter().filter(move |task| {
        let Some(other) = tasks.get(&task.name) else { return true };
        let mut keys = differing.iter().copied().chain(task.meta.keys()).chain(other.meta.keys());
        task_changed(task, other)
            || keys.any(|key| {
                task.meta.get(key).or(before.get(key).copied())
                    != other.meta.get(key).or(after.get(key).copied())
            })
    })
}

fn task_changed(old: &Task, new: &Task) -> bool {
    old.driver != new.driver
        || old.user != new.user
        || old.config != new.config
        || old.env != new.env
        || old.artifacts != new.artifacts
        || old.templates != new.templates
        || old.vault != new.vault
        || old.consul != new.consul
        || old.secrets != new.secrets
        || old.identity != new.identity
        || old.identities != new.identities
        || old.dispatch_payload != new.dispatch_payload
        || old.volume_mounts != new.volume_mounts
        || old.csi_plugin_config != new.csi_plugin_config
        || old.schedule != new.schedule
        || old.lifecycle != new.lifecycle
        || old.kind != new.kind
        || old.log_config.disabled != new.log_config.disabled
        || old.log_config.stays_on_node != new.log_config.stays_on_node
        || resources(&old.resources) != resources(&new.resources)
        || old.restart_policy.render_templates != new.restart_policy.render_templates
}

/// A task's resources without the obsolete fields that old clients send.
fn resources(resources: &Resources) -> Resources {
    Resources { iops: 0, disk_mb: 0, ..resources.clone() }
}

/// The metadata that a task gets unless it overrides it. The group's overrides the job's.
fn inherited_meta<'a>(job: &'a Job, group: &'a TaskGroup) -> BTreeMap<&'a String, &'a String> {
    job.meta.iter().chain(&group.meta).inserted()
}

/// The Connect settings of services, which affect a sidecar proxy.
fn meshed(services: &[Service]) -> Vec<(&str, Option<&str>, &Option<Connect>)> {
    services
        .iter()
        .filter(|service| service.connect.is_some())
        .map(|service| {
            (service.name.as_str(), service.sidecar().map(|_| service.port_label.as_str()), &service.connect)
        })
        .collect()
}
