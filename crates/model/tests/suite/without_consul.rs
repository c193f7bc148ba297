//! What a job needs Consul for.

use model::job::connect::Connect;
use model::job::identity::Consul;
use model::job::{Job, Service, Task, TaskGroup};
use model::wire::List;

#[test]
fn only_the_mesh_and_partitions_need_consul() {
    let plain = Service { name: "web".into(), provider: "consul".into(), ..Service::default() };
    let gateway = model::job::gateway::Gateway { mesh: Some(Default::default()), ..Default::default() };
    let gateway = Connect { gateway: Some(gateway), ..Connect::default() };
    let meshed = Service { name: "api".into(), connect: Some(gateway), ..plain.clone() };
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
            "group \"g\": service \"api\": connect.gateway.mesh is not supported",
            "group \"g\": task \"t\": consul partition \"east\" needs Consul, which is not configured",
        ]
    );
}
