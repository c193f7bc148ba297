//! Validates a host volume definition and chooses its node. Errors use Nomad's messages where they exist.

use model::Node;
use model::job::defaults::ALL_NODE_POOL;
use model::job::own_volumes::full_name;
use model::node::DynamicVolume;
use model::node::volume::plugin_attribute;
use scheduler::feasible::constraint::Condition;
use state::State;

use super::{find, users};

/// Completes a definition with its node and with the fixed fields of an existing volume of the same id.
pub(super) fn complete(state: &State, mut volume: DynamicVolume) -> Result<DynamicVolume, String> {
    if !volume.job_id.is_empty() {
        give_to_job(&mut volume)?;
    }
    volume.fill();
    let mut faults = volume.faults();
    if !state.has_namespace(&volume.namespace) {
        faults.push(format!("no such namespace {:?}", volume.namespace));
    }
    if !faults.is_empty() {
        return Err(format!("volume validation failed: {}", faults.join("; ")));
    }
    if !volume.id.is_empty() {
        let id = volume.id.clone();
        return update(state, volume).map_err(|why| format!("cannot update volume {id:?}: {why}"));
    }
    let node =
        place(state, &volume).map_err(|why| format!("could not place volume {:?}: {why}", volume.name))?;
    Ok(DynamicVolume { node_id: node.id.text(), node_pool: node.node_pool.clone(), ..volume })
}

/// Makes it the volume that the job would bring under this name.
fn give_to_job(volume: &mut DynamicVolume) -> Result<(), String> {
    let source = volume.name.rsplit('/').next().unwrap_or_default();
    let brought = DynamicVolume::brought(&full_name(&volume.namespace, &volume.job_id, source), 0)
        .ok_or("missing name")?;
    (volume.name, volume.capabilities) = (brought.name, brought.capabilities);
    Ok(())
}

fn update(state: &State, volume: DynamicVolume) -> Result<DynamicVolume, String> {
    let (node, old) = find(state, &volume.namespace, &volume.id).ok_or("volume does not exist")?;
    if volume.name != old.name
        || volume.plugin_id != old.plugin_id
        || !old.node_id.starts_with(&volume.node_id)
    {
        return Err("its name, plugin and node cannot change".to_owned());
    }
    if (1..old.capacity_bytes).contains(&volume.capacity_max_bytes) {
        return Err(format!("capacity_max cannot be less than its capacity ({})", old.capacity_bytes));
    }
    if let Some(alloc) = users(state, node, old).next() {
        return Err(format!("it is in use by allocation {}", alloc.id));
    }
    let DynamicVolume { node_id, node_pool, create_index, create_time_ns, job_id, .. } = old.clone();
    Ok(DynamicVolume { node_id, node_pool, create_index, create_time_ns, job_id, ..volume })
}

/// The node that the definition names, or else the feasible node with the fewest volumes.
fn place<'a>(state: &'a State, volume: &DynamicVolume) -> Result<&'a Node, String> {
    if !volume.node_id.is_empty() {
        let mut found = state.nodes().filter(|node| node.id.text().starts_with(&volume.node_id));
        let only = found.next().filter(|_| found.next().is_none());
        return only.map(|node| &**node).ok_or_else(|| format!("no such node {}", volume.node_id));
    }
    let in_pool = state
        .nodes()
        .filter(|node| ["", ALL_NODE_POOL, &node.node_pool].contains(&volume.node_pool.as_str()));
    let (have, others): (Vec<_>, Vec<_>) = in_pool.partition(|node| {
        node.host_volumes.contains_key(&volume.name) || node.dynamic_volumes.contains_key(&volume.name)
    });
    let conditions: Vec<_> = volume.constraints.iter().map(Condition::new).collect();
    let plugin = plugin_attribute(&volume.plugin_id);
    let fitting = others.iter().filter(|node| {
        node.ready()
            && node.attributes.contains_key(&plugin)
            && conditions.iter().all(|condition| condition.holds(node))
    });
    let (have, infeasible) = (have.len(), others.len());
    fitting.min_by_key(|node| node.dynamic_volumes.len()).map(|node| &***node).ok_or_else(|| format!(
            "no node meets constraints: {have} nodes had existing volume, 0 nodes filtered by node pool governance, \
             {infeasible} nodes were infeasible"
))
}
