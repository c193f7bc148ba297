//! Puts Drover's proxy in Envoy's place, also in a job that Nomad has stored, and names what that proxy does not do.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use sorting::Inserted;

use super::SECOND_NAME;
use crate::job::connect::{Proxy, Upstream};
use crate::job::gateway::Gateway;
use crate::job::{Job, Resources, Service, Task, TaskGroup, WorkloadIdentity};
use crate::mesh::{PROXY, is_name};

/// The reservation of a proxy without a `sidecar_task` block.
const CPU_MHZ: i64 = 20;
const MEMORY_MB: i64 = 64;

impl Job {
    /// Doing this twice changes nothing more. `stored` is the job's current version.
    pub fn use_own_proxies(&mut self, stored: Option<&Job>) {
        let is_meshed = |group: &TaskGroup| {
            group.mesh_services().next().is_some()
                || group.tasks.iter().any(|task| task.needed_driver().is_none())
        };
        if !self.task_groups.iter().any(is_meshed) {
            return;
        }
        let groups = stored.into_iter().flat_map(|job| &job.task_groups);
        let stored: BTreeMap<_, _> = groups.map(|group| (&group.name, group)).inserted();
        for group in &mut self.task_groups {
            group.drop_unused_proxies();
            group.derive_proxies(stored.get(&group.name).copied());
            for task in group.tasks.iter_mut().filter(|task| task.native_for().is_some()) {
                // It is the task's token for its certificate.
                task.identity.get_or_insert_with(WorkloadIdentity::default_task).env = true;
            }
        }
    }
}

impl TaskGroup {
    /// A job that is read, edited and registered again has the proxies and the ports of its former services.
    fn drop_unused_proxies(&mut self) {
        let kinds: BTreeSet<_> = self.services.iter().filter_map(Service::proxy_kind).inserted();
        let is_unused = |task: &Task| task.needed_driver().is_none() && !kinds.contains(&task.kind);
        let unused = self.tasks.iter().filter(|task| is_unused(task)).filter_map(Task::sidecar_for);
        let labels: BTreeSet<_> = unused.map(|service| format!("{PROXY}-{service}")).inserted();
        self.tasks.retain(|task| !is_unused(task));
        for network in &mut self.networks {
            network.dynamic_ports.retain(|port| !labels.contains(&port.label));
        }
    }

    /// A proxy follows its `sidecar_task` block, and the removal of that. Without one, edits of the task itself stay.
    fn derive_proxies(&mut self, stored: Option<&TaskGroup>) {
        let by_kind: BTreeMap<_, _> =
            self.services.iter().filter_map(|service| Some((service.proxy_kind()?, service))).inserted();
        let both = self.services.iter().chain(stored.into_iter().flat_map(|group| &group.services));
        let tuned: BTreeSet<_> =
            both.filter(|service| service.sidecar_task().is_some()).map(|service| &service.name).inserted();
        for at in 0..self.tasks.len() {
            let Some(service) = by_kind.get(&self.tasks[at].kind) else { continue };
            if tuned.contains(&service.name) {
                let mut derived = self.envoy_of(service);
                if self.tasks[at].name.strip_suffix(SECOND_NAME) == Some(&derived.name) {
                    derived.name += SECOND_NAME;
                }
                self.tasks[at] = derived;
            }
            let task = &mut self.tasks[at];
            if task.driver == PROXY {
                continue;
            }
            if service.sidecar_task().is_none() {
                task.resources = Resources { cpu: CPU_MHZ, memory_mb: MEMORY_MB, ..Resources::default() };
                // A gateway keeps its delay, in which its clients learn that it leaves.
                if service.sidecar().is_some() {
                    task.shutdown_delay_ns = 0;
                }
            }
            (task.config, task.constraints, task.user) = Default::default();
            task.driver = PROXY.to_owned();
        }
    }
}

impl Service {
    /// The keys of its `connect` block that Drover has not built.
    pub(in crate::job) fn unbuilt_mesh_keys(&self) -> BTreeSet<&'static str> {
        let Some(connect) = &self.connect else { return BTreeSet::new() };
        let task = connect.sidecar_task.clone().unwrap_or_default();
        let own = [
            (self.proxy().is_some_and(|proxy| proxy.transparent_proxy.is_some()), "transparent_proxy"),
            (!["", "docker", "podman"].contains(&task.driver.as_str()), "sidecar_task.driver"),
            (task.config.contains_key("image"), "sidecar_task.config.image"),
            (!task.volume_mounts.is_empty(), "sidecar_task.volume_mount"),
            (self.name.contains("${"), "a name that depends on the node, in the mesh,"),
        ];
        let all = own.into_iter().chain(self.upstreams().flat_map(Upstream::unbuilt_keys));
        let all = all.chain(connect.gateway.iter().flat_map(Gateway::unbuilt_keys));
        all.filter_map(|(is_used, key)| is_used.then_some(key)).inserted()
    }

    /// Warnings about the settings for Envoy.
    pub(in crate::job) fn idle_mesh_keys(&self) -> Vec<String> {
        let task = self.sidecar_task().cloned().unwrap_or_default();
        let of_proxy = self
            .proxy()
            .into_iter()
            .flat_map(|proxy| proxy.config.keys())
            .filter(|key| *key != Proxy::METRICS_KEY);
        let mut keys: BTreeSet<_> = of_proxy.map(|key| format!("proxy.config.{key}")).inserted();
        keys.extend(
            self.upstreams()
                .flat_map(|upstream| upstream.config.keys())
                .map(|key| format!("upstreams.config.{key}")),
        );
        keys.extend(self.gateway().into_iter().flat_map(Gateway::idle_keys));
        let has_gateway = self
            .upstreams()
            .any(|upstream| upstream.mesh_gateway.as_ref().is_some_and(|way| !way.mode.is_empty()));
        let others = [
            (!task.driver.is_empty(), "sidecar_task.driver"),
            (!task.config.is_empty(), "sidecar_task.config"),
            (!task.env.is_empty(), "sidecar_task.env"),
            (!task.user.is_empty(), "sidecar_task.user"),
            (has_gateway, "upstreams.mesh_gateway"),
        ];
        keys.extend(others.into_iter().filter(|(is_used, _)| *is_used).map(|(_, key)| key.to_owned()));
        let name = &self.name;
        keys.iter()
            .map(|key| {
                format!(
                    "Service {name:?}: {key} has no effect, because the sidecar is Drover's own TCP proxy"
                )
            })
            .collect()
    }
}

impl Upstream {
    fn unbuilt_keys(&self) -> [(bool, &'static str); 9] {
        let is_set = |value: &str, usual| !value.is_empty() && value != usual;
        let has_socket = !self.local_bind_socket_path.is_empty();
        [
            (!self.datacenter.is_empty(), "upstreams.datacenter"),
            (!self.destination_peer.is_empty(), "upstreams.destination_peer"),
            (is_set(&self.destination_namespace, "default"), "upstreams.destination_namespace"),
            (is_set(&self.destination_partition, "default"), "upstreams.destination_partition"),
            (is_set(&self.destination_type, "service"), "upstreams.destination_type"),
            (has_socket, "upstreams.local_bind_socket_path"),
            (!is_name(&self.destination_name), "an upstream whose destination_name is not a plain name"),
            (
                !has_socket && !(1..=65_535).contains(&self.local_bind_port),
                "an upstream without a local_bind_port from 1 to 65535",
            ),
            (
                self.bind_address().parse::<IpAddr>().is_err(),
                "a local_bind_address that is not an IP address",
            ),
        ]
    }
}
