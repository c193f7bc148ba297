//! Builds the container creation request from the job's options, the operator's settings and the task's resources.
//! It reads no file but a seccomp profile.

use std::collections::HashMap;

use bollard::models::{
    ContainerCreateBody, DeviceMapping, HealthConfig, HostConfig, HostConfigCgroupnsModeEnum,
    ResourcesUlimits, RestartPolicy, RestartPolicyNameEnum,
};
use driver_options::docker::Options;
use driver_options::port_map;
use driver_options::{ConfigError, ConfigReader};

use super::allowed_modes::AllowedModes;
use super::plugin_config::Settings;
use super::{capabilities, labels, log_driver, mounts, names, ports, seccomp};
use crate::dns::{InvalidDns, check_hostname};
use crate::{TaskConfig, TaskNetwork};

const MIB: i64 = 1 << 20;
/// The least and the most CPU shares that the kernel takes.
const SHARES: (i64, i64) = (2, 262_144);

/// A user-facing error in a container's configuration.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum ContainerError {
    #[error(transparent)]
    Option(#[from] ConfigError),
    #[error(transparent)]
    Dns(#[from] InvalidDns),
    #[error("{0}")]
    Refused(String),
}

pub(super) fn refused<T>(why: impl Into<String>) -> Result<T, ContainerError> {
    Err(ContainerError::Refused(why.into()))
}

/// Maps a default value to `None`.
pub(super) fn some<T: Default + PartialEq>(value: T) -> Option<T> {
    Some(value).filter(|value| *value != T::default())
}

/// Describes the container of a task that runs `image`. `node_mhz` is the CPU of the whole node.
pub(super) fn describe(
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
    image: &str,
    node_mhz: i64,
) -> Result<ContainerCreateBody, ContainerError> {
    let reader = &options.reader;
    let args = reader.texts("args")?;
    let command = reader.text("command")?;
    // Arguments alone replace the image's own and leave its entrypoint.
    let cmd = some(command).into_iter().chain(args).collect::<Vec<_>>();
    let published = ports::publish(task, options)?;
    let env = port_map::environment(&task.env, &options.port_map);
    Ok(ContainerCreateBody {
        image: Some(image.to_owned()),
        cmd: some(cmd),
        entrypoint: some(options.entrypoint()?),
        env: Some(env.iter().map(|(name, value)| format!("{name}={value}")).collect()),
        user: some(task.user.clone()),
        working_dir: some(reader.text("work_dir")?),
        // A container that joins another's network has its host name.
        hostname: some(options.hostname()?).filter(|_| !names::joins(task, reader)),
        tty: Some(reader.flag("tty")?),
        open_stdin: Some(reader.flag("interactive")?),
        labels: Some(labels::of_task(task, reader, settings)?),
        healthcheck: options
            .healthchecks_off
            .then(|| HealthConfig { test: Some(vec!["NONE".to_owned()]), ..HealthConfig::default() }),
        exposed_ports: Some(published.exposed()),
        host_config: Some(host_config(task, options, settings, node_mhz, published.0)?),
        networking_config: ports::addresses(task, reader)?,
        ..ContainerCreateBody::default()
    })
}

fn host_config(
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
    node_mhz: i64,
    port_bindings: HashMap<String, Option<Vec<bollard::models::PortBinding>>>,
) -> Result<HostConfig, ContainerError> {
    let reader = &options.reader;
    let privileged = reader.flag("privileged")?;
    if privileged && !settings.allow_privileged {
        return refused(
            "Docker privileged mode is disabled on this Nomad agent, which lacks allow_privileged",
        );
    }
    admit_namespaces(task, reader, settings)?;
    let runtime = reader.text("runtime")?;
    if !runtime.is_empty() && !settings.allow_runtimes.contains(&runtime) {
        return refused(format!("requested runtime {runtime:?} is not allowed"));
    }
    let capabilities = capabilities::of_task(reader, settings)?;
    let dns = names::dns(task, reader)?;
    dns.check()?;
    names::shared(task, reader).map_or(Ok(()), |network| check_hostname(&network.hostname))?;
    let own = |texts: Vec<String>| some(texts).filter(|_| !names::joins(task, reader));
    let security = seccomp::resolve_all(reader.texts("security_opt")?, &task.dirs)?;
    let mut host = HostConfig {
        binds: Some(mounts::binds(task, options, settings)?),
        mounts: some(mounts::mounts(task, options, settings)?),
        port_bindings: Some(port_bindings),
        network_mode: Some(network_mode(task, reader)?),
        privileged: Some(privileged),
        cap_add: some(capabilities.add).filter(|_| !privileged),
        cap_drop: some(capabilities.drop).filter(|_| !privileged),
        dns: own(dns.servers),
        dns_search: own(dns.searches),
        dns_options: own(dns.options),
        extra_hosts: own(names::extra_hosts(task, reader)?),
        group_add: some(reader.texts("group_add")?),
        security_opt: some(security),
        readonly_rootfs: Some(reader.flag("readonly_rootfs")?),
        init: some(reader.flag("init")?),
        ipc_mode: some(reader.text("ipc_mode")?),
        pid_mode: some(reader.text("pid_mode")?),
        uts_mode: some(reader.text("uts_mode")?),
        userns_mode: some(reader.text("userns_mode")?),
        cgroupns_mode: cgroupns(&reader.text("cgroupns")?),
        runtime: some(runtime),
        shm_size: some(reader.number("shm_size")?),
        oom_score_adj: some(reader.number("oom_score_adj")?).or(some(settings.oom_score_adj)),
        storage_opt: some(reader.map("storage_opt")?.into_iter().collect()),
        sysctls: some(reader.map("sysctl")?.into_iter().collect()),
        ulimits: some(options.ulimits()?.into_iter().map(ulimit).collect()),
        devices: some(options.devices.iter().map(device).collect()),
        volume_driver: some(reader.text("volume_driver")?),
        log_config: Some(log_driver::of_task(task, options, settings)),
        restart_policy: Some(RestartPolicy {
            name: Some(RestartPolicyNameEnum::EMPTY),
            maximum_retry_count: None,
        }),
        ..HostConfig::default()
    };
    limits(&mut host, task, options, settings, node_mhz)?;
    Ok(host)
}

/// Refuses the namespaces of the machine and of other allocations, unless the operator allows them.
fn admit_namespaces(
    task: &TaskConfig,
    reader: &ConfigReader,
    settings: &Settings,
) -> Result<(), ContainerError> {
    let own = format!("-{}", task.owner.alloc_id);
    for option in ["pid_mode", "ipc_mode", "uts_mode", "userns_mode", "cgroupns", "network_mode"] {
        let mode = reader.text(option)?;
        // The machine's network is open to `exec` tasks too, and many jobs need it.
        let foreign = (mode == "host" && option != "network_mode")
            || (mode.starts_with("container:") && !mode.ends_with(&own));
        if foreign && !settings.allow_privileged && !settings.allowed_modes.allows(option, &mode) {
            let list = AllowedModes::list_for(option).filter(|_| !settings.is_podman);
            let or_entry =
                list.map(|list| format!(", or an entry in its allowed_modes.{list}")).unwrap_or_default();
            return refused(format!(
                "{option} = {mode:?} needs allow_privileged = true in the node's plugin \"docker\" block{or_entry}"
            ));
        }
    }
    Ok(())
}

fn network_mode(task: &TaskConfig, reader: &ConfigReader) -> Result<String, ContainerError> {
    let asked = reader.text("network_mode")?;
    match &task.network {
        TaskNetwork::Shared(network) if asked.is_empty() => Ok(format!("container:{}", network.container)),
        _ if asked.is_empty() => Ok("default".to_owned()),
        _ => Ok(asked),
    }
}

fn cgroupns(mode: &str) -> Option<HostConfigCgroupnsModeEnum> {
    match mode {
        "host" => Some(HostConfigCgroupnsModeEnum::HOST),
        "private" => Some(HostConfigCgroupnsModeEnum::PRIVATE),
        _ => None,
    }
}

/// Memory, CPU and processes.
fn limits(
    host: &mut HostConfig,
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
    node_mhz: i64,
) -> Result<(), ContainerError> {
    let (reader, given) = (&options.reader, &task.resources);
    let hard_mb = reader.number("memory_hard_limit")?.max(given.memory_max_mb);
    let (limit_mb, reserved_mb) =
        if hard_mb > given.memory_mb { (hard_mb, given.memory_mb) } else { (given.memory_mb, 0) };
    if limit_mb > 0 {
        host.memory = Some(limit_mb.saturating_mul(MIB));
        // An equal limit for memory plus swap disables swap.
        host.memory_swap = host.memory;
        host.memory_reservation = some(reserved_mb.saturating_mul(MIB));
    }
    // On a node with more MHz than the kernel has shares, all tasks are scaled alike.
    let scaled =
        |shares: i64| (shares.saturating_mul(SHARES.1) / node_mhz.max(SHARES.1)).clamp(SHARES.0, SHARES.1);
    host.cpu_shares = some(given.cpu_shares).map(scaled);
    host.pids_limit = some(match (reader.number("pids_limit")?, settings.pids_limit) {
        (asked, most) if most > 0 && asked > most => {
            return refused(format!(
                "pids_limit cannot be greater than nomad plugin config pids_limit: {most}"
            ));
        }
        // For the engine, a negative number means no limit.
        (asked, most) if asked == 0 || (asked < 0 && most > 0) => most,
        (asked, _) => asked,
    });
    let asked = reader.text("cpuset_cpus")?;
    let cores = supervisor::cores::list(&task.cores);
    host.cpuset_cpus = some(if asked.is_empty() { cores } else { asked });
    if reader.flag("cpu_hard_limit")? && node_mhz > 0 {
        let period = options.cpu_period_us()?;
        let all = std::thread::available_parallelism().map_or(1, |count| count.get() as i64);
        host.cpu_period = Some(period);
        // The kernel's minimum quota is one millisecond.
        let share = period.saturating_mul(all).saturating_mul(given.cpu_shares) / node_mhz;
        host.cpu_quota = Some(share.max(1_000));
    }
    Ok(())
}

fn device(device: &driver_options::docker::Device) -> DeviceMapping {
    DeviceMapping {
        path_on_host: Some(device.host_path.clone()),
        path_in_container: Some(device.container_path.clone()),
        cgroup_permissions: Some(device.permissions.clone()),
    }
}

fn ulimit((name, soft, hard): (String, i64, i64)) -> ResourcesUlimits {
    ResourcesUlimits { name: Some(name), soft: Some(soft), hard: Some(hard) }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn host(option: &str, value: Value, settings: &Settings) -> Result<HostConfig, String> {
        let config = [("image".to_owned(), json!("box")), (option.to_owned(), value)].into();
        let options = driver_options::docker::read(&config).unwrap();
        let body = describe(&TaskConfig::default(), &options, settings, "box", 0);
        body.map(|body| body.host_config.unwrap()).map_err(|error| error.to_string())
    }

    #[test]
    fn cpu_shares_stay_within_what_the_kernel_takes() {
        let options = driver_options::docker::read(&[("image".to_owned(), json!("box"))].into()).unwrap();
        for (mhz, node_mhz, shares) in [(1, 4_000, 2), (500, 4_000, 500), (300_000, 600_000, 131_072)] {
            let mut task = TaskConfig::default();
            task.resources.cpu_shares = mhz;
            let body = describe(&task, &options, &Settings::default(), "box", node_mhz).unwrap();
            assert_eq!(body.host_config.unwrap().cpu_shares, Some(shares));
        }
    }

    #[test]
    fn foreign_namespaces_need_allow_privileged() {
        let (strict, open) =
            (Settings::default(), Settings { allow_privileged: true, ..Settings::default() });
        let of_machine =
            ["pid_mode", "ipc_mode", "uts_mode", "userns_mode", "cgroupns"].map(|option| (option, "host"));
        let of_another = ["pid_mode", "ipc_mode", "network_mode"].map(|option| (option, "container:web"));
        for (option, mode) in of_machine.into_iter().chain(of_another) {
            assert!(
                host(option, json!(mode), &strict).unwrap_err().contains("needs allow_privileged"),
                "{option}"
            );
            assert!(host(option, json!(mode), &open).is_ok(), "{option}");
        }
        let sibling = format!("container:web-{}", model::AllocId::default());
        assert_eq!(host("pid_mode", json!(sibling), &strict).unwrap().pid_mode, Some(sibling));
        assert!(host("ipc_mode", json!("shareable"), &strict).is_ok());
        assert!(host("network_mode", json!("host"), &strict).is_ok());
    }

    #[test]
    fn allowed_modes_open_only_what_they_name() {
        let read = |modes: Value| Settings::read(&[("allowed_modes".to_owned(), modes)].into());
        let asked = [
            ("pid_mode", "host"),
            ("pid_mode", "container:web-1"),
            ("ipc_mode", "host"),
            ("ipc_mode", "container:web-1"),
            ("ipc_mode", "container:db-1"),
            ("uts_mode", "host"),
            ("userns_mode", "host"),
            ("cgroupns", "host"),
            ("network_mode", "container:web-1"),
        ];
        for (modes, expected) in [
            (json!([{"pid": ["host"]}]), &asked[..1]),
            (json!({"pid": ["container"], "ipc": ["", "sharable"]}), &asked[1..2]),
            (json!({"ipc": ["host", "container:web-*"]}), &asked[2..4]),
            (json!({"ipc": ["container*"], "uts": ["*"], "userns": ["host"]}), &asked[3..7]),
        ] {
            let settings = read(modes).unwrap();
            let allowed =
                asked.into_iter().filter(|(option, mode)| host(option, json!(mode), &settings).is_ok());
            assert_eq!(Vec::from_iter(allowed), expected);
            assert!(host("privileged", json!(true), &settings).is_err());
        }
        for wrong in [json!({"pid": ["hots"]}), json!({"uts": ["container:a"]}), json!({"net": ["host"]})] {
            assert!(read(wrong).unwrap_err().to_string().contains("allowed_modes"));
        }
    }

    #[test]
    fn a_job_can_only_lower_the_operators_pids_limit() {
        let limit = |asked: i64, pids_limit| {
            host("pids_limit", json!(asked), &Settings { pids_limit, ..Settings::default() })
                .map(|host| host.pids_limit)
        };
        assert_eq!([0, -1, 10, 50].map(|asked| limit(asked, 50).unwrap()), [50, 50, 10, 50].map(Some));
        assert!(limit(5000, 50).unwrap_err().ends_with("pids_limit: 50"));
        assert_eq!([0, -1, 5000].map(|asked| limit(asked, 0).unwrap()), [None, Some(-1), Some(5000)]);
    }
}
