//! Gives the services of the mesh their tasks and ports as Nomad stores them. `own_proxy` then replaces Envoy.

mod exposed;
mod gateway;
mod ingress;
mod members;
mod names;
mod own_proxy;

use std::collections::BTreeSet;

use sorting::Inserted;

use super::connect::SidecarTask;
use super::{
    Constraint, LogConfig, NetworkAsk, PortAsk, Resources, Service, Task, TaskGroup, TaskLifecycle,
    WorkloadIdentity,
};
use crate::job::LifecycleHook;
use crate::job::defaults::{DEFAULT_KILL_TIMEOUT_NS, DEFAULT_PORT_NETWORK, SECOND_NS};
use crate::mesh::PROXY;
use crate::wire::{Free, Ns};

/// What a proxy's name gets if another task has it.
const SECOND_NAME: &str = "-mesh";

impl TaskGroup {
    /// The task that Nomad makes for a service with a sidecar or a gateway.
    fn envoy_of(&self, service: &Service) -> Task {
        let mut task = match service.gateway() {
            Some(gateway) => envoy(gateway.prefix(), &service.name, "${meta.connect.gateway_image}", self),
            None => Task {
                lifecycle: Some(TaskLifecycle { hook: LifecycleHook::Prestart, sidecar: true }),
                ..envoy(PROXY, &service.name, "${meta.connect.sidecar_image}", self)
            },
        };
        if let Some(changes) = service.sidecar_task() {
            apply(&mut task, changes.clone());
        }
        task
    }

    /// Adds the sidecar and its port for every service that has one, unless they are there already.
    pub(super) fn add_sidecars(&mut self) {
        if self.services.iter().all(|service| service.connect.is_none()) {
            return;
        }
        // A sidecar needs exactly one group network. Validation reports other cases.
        let alone = self.networks.len() == 1;
        let mut present = Present::of(self);
        let mut names: BTreeSet<_> = self.tasks.iter().map(|task| task.name.clone()).inserted();
        for service in self.services.iter().filter(|_| alone) {
            let Some(port) = service.sidecar_port() else { continue };
            if present.kinds.insert(format!("{PROXY}:{}", service.name)) {
                let mut task = self.envoy_of(service);
                if !names.insert(task.name.clone()) {
                    task.name += SECOND_NAME;
                }
                self.tasks.push(task);
            }
            if let Some(network) = self.networks.first_mut() {
                present.add_port(network, port);
            }
        }
        self.add_gateways(&mut present);
        self.expose_checks(&mut present);
        self.mark_native_tasks();
        let connects = self.services.iter_mut().filter_map(|service| service.connect.as_mut());
        for task in connects.filter_map(|connect| connect.sidecar_task.as_mut()) {
            task.kill_timeout.get_or_insert(Ns(DEFAULT_KILL_TIMEOUT_NS));
            task.shutdown_delay.get_or_insert(Ns(0));
            fill_blocks(task);
        }
    }
}

/// Fills defaults into the stored block. The task was already generated from the block as submitted.
fn fill_blocks(task: &mut SidecarTask) {
    let default = LogConfig::default_task();
    let logs = task.log_config.get_or_insert_default();
    logs.max_files.get_or_insert(default.max_files);
    logs.max_file_size_mb.get_or_insert(default.max_file_size_mb);
    let default = Resources::default_task();
    let resources = task.resources.get_or_insert_default();
    resources.cpu.get_or_insert(default.cpu);
    resources.memory_mb.get_or_insert(default.memory_mb);
    let zeroes = [
        &mut resources.cores,
        &mut resources.memory_max_mb,
        &mut resources.disk_mb,
        &mut resources.iops,
        &mut resources.secrets_mb,
    ];
    for figure in zeroes {
        figure.get_or_insert(0);
    }
}

/// The kinds of a group's tasks, and the labels of the dynamic ports in its first network.
struct Present {
    kinds: BTreeSet<String>,
    ports: BTreeSet<String>,
}

impl Present {
    fn of(group: &TaskGroup) -> Present {
        let ports = group.networks.iter().take(1).flat_map(|network| &network.dynamic_ports);
        Present {
            kinds: group.tasks.iter().map(|task| task.kind.clone()).inserted(),
            ports: ports.map(|port| port.label.clone()).inserted(),
        }
    }

    fn add_port(&mut self, network: &mut NetworkAsk, label: String) {
        if self.ports.insert(label.clone()) {
            let host_network = DEFAULT_PORT_NETWORK.to_owned();
            network.dynamic_ports.push(PortAsk { label, to: -1, host_network, ..PortAsk::default() });
        }
    }
}

/// An Envoy task for the role that `prefix` names.
fn envoy(prefix: &str, service: &str, image: &str, group: &TaskGroup) -> Task {
    let constraint = |l_target: &str, operand: &str, r_target: &str| Constraint {
        l_target: l_target.into(),
        operand: operand.into(),
        r_target: r_target.into(),
    };
    Task {
        name: format!("{prefix}-{service}"),
        kind: format!("{prefix}:{service}"),
        driver: "docker".into(),
        config: default_config(image),
        resources: Resources { cpu: 250, memory_mb: 128, ..Resources::default() },
        log_config: LogConfig { max_files: 2, max_file_size_mb: 2, disabled: false, stays_on_node: false },
        restart_policy: group.restart_policy.clone(),
        shutdown_delay_ns: 5 * SECOND_NS,
        kill_timeout_ns: DEFAULT_KILL_TIMEOUT_NS,
        identity: Some(WorkloadIdentity::default_task()),
        constraints: vec![
            constraint("${attr.consul.version}", "semver", ">= 1.8.0"),
            constraint("${attr.consul.grpc}", ">", "0"),
        ]
        .into(),
        ..Task::default()
    }
}

fn default_config(image: &str) -> Free {
    let args = [
        "-c",
        "${NOMAD_SECRETS_DIR}/envoy_bootstrap.json",
        "-l",
        "${meta.connect.log_level}",
        "--concurrency",
        "${meta.connect.proxy_concurrency}",
        "--disable-hot-restart",
    ];
    let image = ("image".to_owned(), image.into());
    Free([image, ("args".to_owned(), args.to_vec().into())].into())
}

/// Applies `sidecar_task` overrides. A block replaces the generated one, with ordinary task defaults; maps are merged.
fn apply(task: &mut Task, changes: SidecarTask) {
    let text = |given: String, field: &mut String| {
        if !given.is_empty() {
            *field = given;
        }
    };
    text(changes.name, &mut task.name);
    text(changes.driver, &mut task.driver);
    text(changes.user, &mut task.user);
    text(changes.kill_signal, &mut task.kill_signal);
    task.config.extend(changes.config.0);
    task.env.extend(changes.env.0);
    task.meta.extend(changes.meta.0);
    let resources = changes.resources.unwrap_or_default();
    let default = Resources::default_task();
    task.resources = Resources {
        cpu: resources.cpu.unwrap_or(default.cpu),
        cores: resources.cores.unwrap_or(0),
        memory_mb: resources.memory_mb.unwrap_or(default.memory_mb),
        memory_max_mb: resources.memory_max_mb.unwrap_or(0),
        disk_mb: resources.disk_mb.unwrap_or(0),
        iops: resources.iops.unwrap_or(0),
        secrets_mb: resources.secrets_mb.unwrap_or(0),
        devices: resources.devices,
        ..default
    };
    let logs = changes.log_config.unwrap_or_default();
    let default = LogConfig::default_task();
    task.log_config = LogConfig {
        max_files: logs.max_files.unwrap_or(default.max_files),
        max_file_size_mb: logs.max_file_size_mb.unwrap_or(default.max_file_size_mb),
        disabled: logs.disabled,
        stays_on_node: false,
    };
    task.shutdown_delay_ns = changes.shutdown_delay.unwrap_or_default().0;
    task.kill_timeout_ns = changes.kill_timeout.map_or(DEFAULT_KILL_TIMEOUT_NS, |ns| ns.0);
    // A job that is read and registered again has them already.
    add(&mut task.volume_mounts.0, changes.volume_mounts.0);
    add(&mut task.identities.0, changes.identities.0);
}

fn add<T: serde::Serialize>(list: &mut Vec<T>, more: Vec<T>) {
    let mut present: BTreeSet<_> = list.iter().map(crate::codec::encode).inserted();
    list.extend(more.into_iter().filter(|one| present.insert(crate::codec::encode(one))));
}
