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

#[cfg(test)]
mod tests {
    use crate::job::connect::Connect;
    use crate::job::identity::Consul;
    use crate::job::{Job, Service, Task, TaskGroup};
    use crate::wire::List;

    #[test]
    fn only_the_mesh_and_partitions_need_consul() {
        let plain = Service { name: "web".into(), provider: "consul".into(), ..Service::default() };
        let native = Connect { native: true, ..Connect::default() };
        let meshed = Service { name: "api".into(), connect: Some(native), ..plain.clone() };
        let consul = Consul { partition: "east".into(), ..Consul::default() };
        let task = Task { name: "t".into(), consul: Some(consul), ..Task::default() };
        let mut group = TaskGroup { name: "g".into(), services: List(vec![plain]), ..TaskGroup::default() };
        let job = |group: &TaskGroup| Job { task_groups: vec![group.clone()].into(), ..Job::default() };
        assert!(job(&group).needs_consul().is_empty());
        group.services.0.push(meshed);
        group.tasks.push(task);
        let needs = job(&group).needs_consul();
        assert_eq!(
            needs,
            [
                "group \"g\": service \"api\": connect.native needs Consul, which is not configured",
                "group \"g\": task \"t\": consul partition \"east\" needs Consul, which is not configured",
            ]
        );
    }
}
