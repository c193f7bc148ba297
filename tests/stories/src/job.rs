//! A job from the words of a `job` step, such as `a count=3 canary=1 run=crash`. Times are in seconds.

use model::job::{
    Affinity, ChangeMode, Constraint, Dependency, Disconnect, MigrateStrategy, NetworkAsk, ParameterizedJob,
    PortAsk, ReschedulePolicy, Resources, Service, ServiceCheck, Spread, SpreadTarget, Template,
    UpdateStrategy, VolumeRequest,
};
use model::wire::Ns;
use model::{Job, JobType, PeriodicConfig, Task, TaskGroup};

use crate::SECOND_NS;
use crate::machine::HOST_VOLUME;

pub(crate) const NODE_NAME: &str = "${node.unique.name}";
pub(crate) const MIN_HEALTHY_NS: i64 = 2 * SECOND_NS;
pub(crate) const HEALTHY_DEADLINE_NS: i64 = 7 * SECOND_NS;
pub(crate) const RESCHEDULE_DELAY_NS: i64 = 5 * SECOND_NS;

pub(crate) fn job<'a>(id: &str, words: impl Iterator<Item = &'a str>) -> Job {
    let (namespace, datacenters, node_pool) = ("default".into(), vec!["dc1".into()], "default".into());
    let mut job = Job { namespace, id: id.into(), priority: 50, datacenters, node_pool, ..Job::default() };
    let mut group = plain_group();
    let (mut groups, mut second_needs) = (1, Vec::new());
    for word in words {
        let (key, value) = word.split_once('=').unwrap_or((word, ""));
        match key {
            "type" => job.kind = JobType::from(value),
            "priority" => job.priority = number(value),
            "groups" => groups = number(value),
            "periodic" => job.periodic = Some(schedule("*/20 * * * * * *")),
            "yearly" => job.periodic = Some(schedule("0 0 1 1 *")),
            "parameterized" => job.parameterized_job = Some(ParameterizedJob::default()),
            "max_running" => job.parameterized_job.get_or_insert_default().max_running = Some(number(value)),
            "needs" => job.depends_on.push(dependency(value)),
            "second_needs" => second_needs.push(dependency(value)),
            _ => set(&mut group, key, value),
        }
    }
    if job.kind != JobType::Service {
        group.migrate = None;
    }
    if matches!(job.kind, JobType::Batch | JobType::Sysbatch) {
        group.update = None;
    }
    if matches!(job.kind, JobType::System | JobType::Sysbatch) {
        group.reschedule_policy = None;
    }
    let second = (groups > 1).then(|| TaskGroup {
        name: "h".into(),
        count: 1,
        depends_on: second_needs,
        scaling: None,
        ..group.clone()
    });
    job.task_groups = [group].into_iter().chain(second).collect();
    job.task_groups.iter_mut().for_each(fit_own_volumes);
    job.name_own_volumes();
    job
}

fn plain_group() -> TaskGroup {
    let resources = Resources { cpu: 100, memory_mb: 10, ..Resources::default() };
    let task = Task { name: "t".into(), driver: "raw_exec".into(), resources, ..Task::default() };
    let (min_healthy_time_ns, healthy_deadline_ns) = (MIN_HEALTHY_NS, HEALTHY_DEADLINE_NS);
    let update = UpdateStrategy {
        min_healthy_time_ns,
        healthy_deadline_ns,
        progress_deadline_ns: 15 * SECOND_NS,
        ..UpdateStrategy::default_group()
    };
    let reschedule = ReschedulePolicy {
        delay_ns: RESCHEDULE_DELAY_NS,
        delay_function: "constant".into(),
        interval_ns: 3_600 * SECOND_NS,
        unlimited: true,
        ..ReschedulePolicy::default()
    };
    TaskGroup {
        name: "g".into(),
        count: 1,
        tasks: vec![task],
        update: Some(update),
        migrate: Some(MigrateStrategy {
            min_healthy_time_ns,
            healthy_deadline_ns,
            ..MigrateStrategy::default_service()
        }),
        reschedule_policy: Some(reschedule),
        ..TaskGroup::default()
    }
}

fn set(group: &mut TaskGroup, key: &str, value: &str) {
    let seconds = || number(value) * SECOND_NS;
    let update = group.update.get_or_insert_default();
    let mut constrain = |l_target: &str, operand: &str, r_target: &str| {
        let added =
            Constraint { l_target: l_target.into(), operand: operand.into(), r_target: r_target.into() };
        group.constraints = group.constraints.iter().cloned().chain([added]).collect::<Vec<_>>().into();
    };
    match key {
        "count" => group.count = number(value),
        "max_parallel" => update.max_parallel = number(value),
        "canary" => update.canary = number(value),
        "auto_promote" => update.auto_promote = true,
        "auto_revert" => update.auto_revert = true,
        "deadline" => update.progress_deadline_ns = seconds(),
        "migrate" => group.migrate.get_or_insert_default().max_parallel = number(value),
        "autoscale" => group.scaling = Some(crate::scaling::policy()),
        "surge" => group.migrate.get_or_insert_default().surge = true,
        "rolling" => {
            group.tasks[0]
                .templates
                .push(Template { change_mode: Some(ChangeMode::Rolling), ..Template::default() });
        }
        "spread" => {
            let half = (!value.is_empty()).then(|| SpreadTarget { value: value.into(), percent: 50 });
            let spread_target = Vec::from_iter(half).into();
            group.spreads.push(Spread {
                attribute: "${meta.rack}".into(),
                spread_target,
                ..Spread::default()
            });
        }
        "restarts" => group.restart_policy.attempts = number(value),
        "reschedule" => {
            let policy = group.reschedule_policy.get_or_insert_default();
            (policy.unlimited, policy.attempts) = (false, i64::from(value == "once"));
        }
        "avoid" => constrain(NODE_NAME, "!=", value),
        "distinct_hosts" => constrain("", "distinct_hosts", "true"),
        "distinct_racks" => constrain("${meta.rack}", "distinct_property", ""),
        "likes" => group.affinities = vec![liking(value, 100)].into(),
        "hardly_likes" => group.affinities = vec![liking("none", 100), liking(value, 5)].into(),
        "lost_after" => disconnect(group).lost_after = Some(Ns(seconds())),
        "stop_after" => disconnect(group).stop_on_client_after = Some(Ns(seconds())),
        "replace" => disconnect(group).replace = Some(value == "true"),
        "reconcile" => disconnect(group).reconcile = Some(value.into()),
        "volume" | "reads" => add_csi_volume(group, value, key == "reads"),
        "host" => add_host_volume(group, value),
        "brings" => add_own_volumes(group, value == "each"),
        "protected" => group.protected = true,
        "checked" => {
            let checks = vec![ServiceCheck::default()].into();
            group.tasks[0].services.push(Service { name: "x".into(), checks, ..Service::default() });
            let dynamic_ports = vec![PortAsk { label: "p".into(), ..PortAsk::default() }];
            group.networks.push(NetworkAsk { dynamic_ports, ..NetworkAsk::default() });
        }
        "check" => {
            let checks = vec![ServiceCheck { path: value.into(), ..ServiceCheck::default() }].into();
            group.tasks[0].services = vec![Service { name: "x".into(), checks, ..Service::default() }].into();
        }
        "sticky" => group.ephemeral_disk.sticky = true,
        "migrates" => group.ephemeral_disk.migrate = true,
        "cache" => {
            let all = group.volumes.keys().map(String::as_str).chain(["ephemeral_disk"]);
            group.meta.insert("drover_cache".into(), Vec::from_iter(all).join(","));
        }
        "cpu" => group.tasks[0].resources.cpu = number(value),
        "memory" => group.tasks[0].resources.memory_mb = number(value),
        "release" | "run" | "shutdown" | "writes" => {
            drop(group.tasks[0].env.insert(key.into(), value.into()))
        }
        other => panic!("no word of a job: {other}"),
    }
}

/// From `ID:MODE`.
fn add_csi_volume(group: &mut TaskGroup, text: &str, read_only: bool) {
    let (source, access_mode) =
        text.split_once(':').map(|(id, mode)| (id.into(), mode.into())).unwrap_or_default();
    let (kind, attachment_mode) = ("csi".into(), "file-system".into());
    let request =
        VolumeRequest { kind, source, access_mode, attachment_mode, read_only, ..Default::default() };
    group.volumes.insert("data".into(), request);
}

fn add_host_volume(group: &mut TaskGroup, option: &str) {
    let request = VolumeRequest {
        kind: "host".into(),
        source: HOST_VOLUME.into(),
        sticky: option == "sticky",
        read_only: option == "read-only",
        ..VolumeRequest::default()
    };
    group.volumes.insert(HOST_VOLUME.into(), request);
}

fn add_own_volumes(group: &mut TaskGroup, per_alloc: bool) {
    for label in ["db", "files"] {
        group
            .volumes
            .insert(label.into(), VolumeRequest { create: true, per_alloc, ..VolumeRequest::default() });
    }
}

/// Gives each group volumes of its own, and leaves out what validation refuses beside them.
fn fit_own_volumes(group: &mut TaskGroup) {
    for (label, volume) in group.volumes.iter_mut().filter(|(_, volume)| volume.create) {
        volume.source = format!("{}-{label}", group.name);
    }
    fit_to_one_writer(group);
}

pub(crate) fn fit_to_one_writer(group: &mut TaskGroup) {
    let Some(per_alloc) = group.volumes.values().find(|volume| volume.create).map(|volume| volume.per_alloc)
    else {
        return;
    };
    group.count = if per_alloc { group.count } else { group.count.min(1) };
    if let Some(update) = &mut group.update {
        (update.canary, update.auto_promote) = (0, false);
    }
}

/// True if the group's CSI volume cannot be written on two nodes.
pub(crate) fn has_exclusive_volume(group: &TaskGroup) -> bool {
    group
        .csi_claims(0)
        .any(|claim| !claim.request.read_only && claim.request.access_mode != "multi-node-multi-writer")
}

pub(crate) fn is_cache(group: &TaskGroup) -> bool {
    group.meta.contains_key("drover_cache")
}

/// True if the group's task leaves files in its host volumes and on its disk.
pub(crate) fn writes_files(group: &TaskGroup) -> bool {
    group.tasks[0].env.contains_key("writes")
}

/// True if the group is protected and writes a host volume.
pub(crate) fn is_pinned(group: &TaskGroup) -> bool {
    group.protected && group.volumes.get(HOST_VOLUME).is_some_and(|volume| !volume.read_only)
}

fn liking(node: &str, weight: i64) -> Affinity {
    Affinity { l_target: NODE_NAME.into(), operand: "=".into(), r_target: node.into(), weight: Some(weight) }
}

/// From `JOB:CONDITION`.
fn dependency(text: &str) -> Dependency {
    let (job, condition) = text.split_once(':').unwrap_or((text, "healthy"));
    Dependency { job: job.into(), condition: condition.into(), meta: None }
}

fn disconnect(group: &mut TaskGroup) -> &mut Disconnect {
    group.disconnect.get_or_insert_default()
}

fn schedule(cron: &str) -> PeriodicConfig {
    let (spec, spec_type) = (Some(cron.into()), Some("cron".into()));
    PeriodicConfig { enabled: Some(true), spec, spec_type, ..PeriodicConfig::default() }
}

pub(crate) fn number(text: &str) -> i64 {
    text.parse().unwrap_or_else(|_| panic!("no number: {text:?}"))
}
