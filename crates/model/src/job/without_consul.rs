//! Finds the blocks that require Consul. Drover has its own service catalog, so only the mesh and partitions do.

use super::identity::Consul;
use super::implied_constraints::services;
use super::{Job, Service, TaskGroup};

impl Job {
    /// Describes each block that requires Consul, with its location.
    pub fn needs_consul(&self) -> Vec<String> {
        self.task_groups.iter().flat_map(TaskGroup::needs_consul).collect()
    }
}

impl TaskGroup {
    fn needs_consul(&self) -> Vec<String> {
        let name = &self.name;
        let meshed = services(self).filter_map(|service| {
            let part = service.mesh_block()?;
            let service = &service.name;
            Some(format!(
                "group \"{name}\": service \"{service}\": {part} needs Consul, which is not configured"
            ))
        });
        let partition = |place: String, consul: Option<&Consul>| {
            let asked = consul.map(|consul| &consul.partition).filter(|partition| !partition.is_empty())?;
            Some(format!("{place}: consul partition \"{asked}\" needs Consul, which is not configured"))
        };
        let own = partition(format!("group \"{name}\""), self.consul.as_ref());
        let of_tasks = self.tasks.iter().filter_map(|task| {
            partition(format!("group \"{name}\": task \"{}\"", task.name), task.consul.as_ref())
        });
        meshed.chain(own).chain(of_tasks).collect()
    }
}

impl Service {
    /// The name of the service's Connect block in a job file.
    fn mesh_block(&self) -> Option<&'static str> {
        let connect = self.connect.as_ref()?;
        Some(match () {
            () if connect.sidecar_service.is_some() => "block connect.sidecar_service",
            () if connect.gateway.is_some() => "block connect.gateway",
            () if connect.native => "connect.native",
            () => "block connect",
        })
    }
}
