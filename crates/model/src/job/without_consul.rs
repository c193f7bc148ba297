//! Finds the blocks that only Nomad with Consul has: partitions, and the parts of the mesh that Drover has not built.

use super::identity::Consul;
use super::{Job, TaskGroup};

impl Job {
    /// Describes each block that requires Consul, with its location.
    pub fn needs_consul(&self) -> Vec<String> {
        self.task_groups.iter().flat_map(TaskGroup::needs_consul).collect()
    }
}

impl TaskGroup {
    fn needs_consul(&self) -> Vec<String> {
        let name = &self.name;
        let meshed = self.mesh_services().flat_map(|service| {
            let refusal =
                move |key| format!("group {name:?}: service {:?}: {key} is not supported", service.name);
            service.unbuilt_mesh_keys().into_iter().map(refusal)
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
