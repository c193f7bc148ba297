//! The instances of a service in the mesh, as the proxies and templates of one node get them.

use model::service_registration::Health;
use model::{Allocation, Node, TaskGroup};
use serde_json::{Value, json};
use sorting::SliceOrder;
use state::State;

use crate::instance::to_call;
use crate::intentions::verdict;
use crate::{Catalog, Instance, shapes};

/// An instance that a caller is told of.
pub struct Offered<'a> {
    pub instance: Instance<'a>,
    /// It is unattended and is to be called, so the failed check of its node is left out.
    pub is_last_resort: bool,
}

/// Who asks for a service's instances. An operator is neither a node nor an allocation.
#[derive(Clone, Copy, Default)]
pub struct Asker<'a> {
    pub node: Option<&'a Node>,
    pub alloc: Option<&'a Allocation>,
}

impl Asker<'_> {
    /// True if the intentions let none of its services call this one.
    fn is_denied(self, state: &State, name: &str) -> bool {
        let own = self.alloc.and_then(Allocation::group).into_iter().flat_map(TaskGroup::mesh_services);
        let verdicts = own.map(|service| verdict(state, &service.name, name).0);
        verdicts.reduce(|one, other| one || other) == Some(false)
    }
}

/// By node and id.
pub fn mesh_instances_for<'a>(state: &'a State, asker: Asker<'_>, name: &str) -> Vec<Offered<'a>> {
    let all = state.mesh_instances_that_may_run(name).into_iter().filter_map(|one| Instance::of(state, one));
    let all =
        Vec::from_iter(all.filter(|one| asker.node.is_none_or(|node| one.is_reachable_from(state, node))));
    let mut last_resorts = to_call(state, all.clone(), Health::Warning);
    // An unattended proxy hears of no new deny, so the denied caller is not told of it.
    last_resorts.retain(|one| one.node.is_unreachable() && !asker.is_denied(state, name));
    let mut offered = if last_resorts.is_empty() {
        let listed = all.into_iter().filter(|one| !one.service.is_lost);
        Vec::from_iter(listed.map(|instance| Offered { instance, is_last_resort: false }))
    } else {
        Vec::from_iter(last_resorts.into_iter().map(|instance| Offered { instance, is_last_resort: true }))
    };
    offered.order_by_key(|one| (&one.instance.node.name, &one.instance.service.id));
    offered
}

/// True if the service's calls go to unattended instances. A change of a job or an allocation alone can end that.
pub fn has_last_resorts(state: &State, node: Option<&Node>, name: &str) -> bool {
    mesh_instances_for(state, Asker { node, alloc: None }, name).iter().any(|one| one.is_last_resort)
}

impl Catalog<'_> {
    /// They have the form of Consul's `health/connect`.
    pub fn mesh_instances_for_caller(&self, alloc: Option<&Allocation>, name: &str) -> Value {
        let entry = |Offered { instance, is_last_resort }| {
            let of_node = (!is_last_resort).then(|| shapes::node_check(instance.node));
            let checks: Value = of_node.into_iter().chain(shapes::checks(instance)).collect();
            json!({"Node": self.node_json(instance.node), "Service": shapes::service(instance), "Checks": checks})
        };
        mesh_instances_for(self.state, Asker { node: self.caller, alloc }, name)
            .into_iter()
            .map(entry)
            .collect()
    }
}
