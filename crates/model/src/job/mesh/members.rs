//! Which services and tasks of a job are in the mesh.

use std::collections::BTreeMap;

use sorting::Inserted;

use crate::job::connect::{Proxy, SidecarService, SidecarTask, Upstream};
use crate::job::gateway::Gateway;
use crate::job::{Job, Service, Task, TaskGroup};
use crate::mesh::{INGRESS, PROXY};

const NATIVE_KIND: &str = "connect-native:";

impl Job {
    pub fn mesh_services(&self) -> impl Iterator<Item = &Service> {
        self.task_groups.iter().flat_map(TaskGroup::mesh_services)
    }

    pub fn mesh_names(&self) -> impl Iterator<Item = &str> {
        self.mesh_services().map(|service| service.name.as_str())
    }

    /// True if only gateways have this name in the job. They take no calls from the mesh.
    pub fn is_only_gateway(&self, name: &str) -> bool {
        let mut named = self.mesh_services().filter(|service| service.name == name).peekable();
        named.peek().is_some() && named.all(|service| service.gateway().is_some())
    }
}

impl TaskGroup {
    pub fn mesh_services(&self) -> impl Iterator<Item = &Service> {
        self.services.iter().filter(|service| service.connect.is_some())
    }

    /// A native service belongs to the task that it names, or to the group's only one.
    pub(super) fn mark_native_tasks(&mut self) {
        let own = Vec::from_iter(self.tasks.iter().filter(|task| task.proxy_for().is_none()));
        for service in
            self.services.iter_mut().filter(|service| service.is_native() && service.task_name.is_empty())
        {
            if let [only] = own[..] {
                service.task_name.clone_from(&only.name);
            }
        }
        let natives = self.services.iter().filter(|service| service.is_native());
        let by_task: BTreeMap<_, _> = natives.map(|service| (&service.task_name, &service.name)).inserted();
        for task in self.tasks.iter_mut().filter(|task| task.proxy_for().is_none()) {
            if let Some(service) = by_task.get(&task.name) {
                task.kind = format!("{NATIVE_KIND}{service}");
            }
        }
    }
}

impl Service {
    pub fn is_native(&self) -> bool {
        self.connect.as_ref().is_some_and(|connect| connect.native)
    }

    pub fn sidecar(&self) -> Option<&SidecarService> {
        self.connect.as_ref()?.sidecar_service.as_ref()
    }

    pub fn gateway(&self) -> Option<&Gateway> {
        self.connect.as_ref()?.gateway.as_ref().filter(|_| self.sidecar().is_none())
    }

    pub(super) fn sidecar_task(&self) -> Option<&SidecarTask> {
        self.connect.as_ref()?.sidecar_task.as_ref()
    }

    /// The kind of the task that runs Drover's proxy for it.
    pub fn proxy_kind(&self) -> Option<String> {
        let prefix =
            self.sidecar().map(|_| PROXY).or_else(|| self.gateway()?.ingress.as_ref().map(|_| INGRESS))?;
        Some(format!("{prefix}:{}", self.name))
    }

    /// The services that its sidecar or its gateway calls.
    pub fn destinations(&self) -> impl Iterator<Item = &str> {
        let routed = self.gateway().into_iter().flat_map(Gateway::routes).map(|(_, name)| name);
        self.upstreams().map(|upstream| upstream.destination_name.as_str()).chain(routed)
    }

    /// Where its proxy serves metrics, before interpolation.
    pub fn metrics_address(&self) -> Option<&str> {
        let config = self
            .proxy()
            .map(|proxy| &proxy.config)
            .or_else(|| Some(&self.gateway()?.proxy.as_ref()?.config))?;
        config.get(Proxy::METRICS_KEY)?.as_str()
    }

    pub fn proxy(&self) -> Option<&Proxy> {
        self.sidecar()?.proxy.as_ref()
    }

    /// The label of the port on which its sidecar takes calls.
    pub fn sidecar_port(&self) -> Option<String> {
        let given = &self.sidecar()?.port;
        Some(if given.is_empty() { format!("{PROXY}-{}", self.name) } else { given.clone() })
    }

    /// Without empty blocks, which Nomad accepts.
    pub fn upstreams(&self) -> impl Iterator<Item = &Upstream> {
        let all = self.proxy().into_iter().flat_map(|proxy| proxy.upstreams.iter());
        all.filter(|upstream| !upstream.destination_name.is_empty() || upstream.local_bind_port != 0)
    }
}

impl Upstream {
    pub fn bind_address(&self) -> &str {
        if self.local_bind_address.is_empty() { "127.0.0.1" } else { &self.local_bind_address }
    }
}

impl Proxy {
    /// The one key of `config` that has an effect.
    pub const METRICS_KEY: &str = "envoy_prometheus_bind_addr";
}

impl Task {
    /// The service whose sidecar or ingress gateway this is.
    pub fn proxy_for(&self) -> Option<&str> {
        self.sidecar_for().or_else(|| self.kind.strip_prefix(INGRESS)?.strip_prefix(':'))
    }

    pub fn sidecar_for(&self) -> Option<&str> {
        self.kind.strip_prefix(PROXY)?.strip_prefix(':')
    }

    /// The service as which this task joins the mesh by itself.
    pub fn native_for(&self) -> Option<&str> {
        self.kind.strip_prefix(NATIVE_KIND)
    }

    /// The driver that a node must offer. Every agent has that of the proxy, and none lists it.
    pub fn needed_driver(&self) -> Option<&str> {
        (self.driver != PROXY || self.proxy_for().is_none()).then_some(&self.driver)
    }
}
