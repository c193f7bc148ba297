//! Assigns reserved CPU cores to tasks.

use std::collections::BTreeMap;

use super::fit::Dimension;
use super::used::Used;
use crate::job::TaskGroup;
use crate::node::Node;

/// Gives each task the lowest free cores, which keeps its cores adjacent.
pub fn assign(node: &Node, used: &Used, group: &TaskGroup) -> Result<BTreeMap<String, Vec<u16>>, Dimension> {
    let mut free = node.reservable_cores().filter(|core| used.cores.binary_search(core).is_err());
    let mut chosen = BTreeMap::new();
    for task in group.tasks.iter().filter(|task| task.resources.cores > 0) {
        let wanted = usize::try_from(task.resources.cores).unwrap_or(usize::MAX);
        let cores: Vec<u16> = free.by_ref().take(wanted).collect();
        if cores.len() < wanted {
            return Err(Dimension::Cores);
        }
        chosen.insert(task.name.clone(), cores);
    }
    Ok(chosen)
}
