//! Names the drivers behind the scheduler's "missing drivers", and says why the nodes lack them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use model::{Job, Node, TaskGroup};
use sorting::{Inserted, SliceOrder};
use state::State;

use super::wording::{counted, quoted};
use crate::feasible::{Checker, MISSING_DRIVERS, in_reach};

/// Number of different reasons to name. A driver's description may differ on every node.
const REASONS_MAX: usize = 5;

/// One phrase for each driver and reason, such as `driver "exec" is not detected on 2 nodes: Driver must run as root`.
/// The most frequent comes first.
pub fn missing_drivers(state: &State, job: &Job, group: &TaskGroup) -> Vec<String> {
    let wanted: BTreeSet<&str> = group.tasks.iter().filter_map(|task| task.needed_driver()).inserted();
    let checker = Checker::new(job, group);
    let mut counts = BTreeMap::new();
    for node in state.nodes().filter(|node| node.ready() && in_reach(job, node)) {
        for driver in wanted.iter().filter(|driver| !node.driver_healthy(driver)) {
            if checker.reason_against(node).as_deref() == Some(MISSING_DRIVERS) {
                *counts.entry((*driver, why_lacking(node, driver))).or_insert(0_u64) += 1;
            }
        }
    }
    let mut counts: Vec<_> = counts.into_iter().collect();
    counts.order_by_key(|(_, count)| Reverse(*count));
    let phrases = counts.into_iter().take(REASONS_MAX).map(|((driver, (status, description)), count)| {
        let phrase = format!("driver {driver:?} is {status} on {}", counted(count, "node"));
        if description.is_empty() { phrase } else { format!("{phrase}: {}", quoted(description)) }
    });
    phrases.collect()
}

/// A driver's status on a node, and the node's own description of it.
fn why_lacking<'a>(node: &'a Node, driver: &str) -> (&'static str, &'a str) {
    match node.drivers.get(driver) {
        // A client agent reports only the drivers that it has and that its configuration enables.
        None => ("disabled or unknown", ""),
        Some(info) if info.detected => ("unhealthy", &info.health_description),
        Some(info) => ("not detected", &info.health_description),
    }
}

#[cfg(test)]
mod tests {
    use model::node::DriverInfo;

    use super::*;

    #[test]
    fn a_driver_is_disabled_undetected_or_unhealthy() {
        let info = |detected, why: &str| DriverInfo {
            detected,
            health_description: why.to_owned(),
            ..DriverInfo::default()
        };
        let drivers = [("exec".into(), info(false, "not root")), ("docker".into(), info(true, "silent"))];
        let node = Node { drivers: drivers.into(), ..Node::default() };
        assert_eq!(why_lacking(&node, "raw_exec"), ("disabled or unknown", ""));
        assert_eq!(why_lacking(&node, "exec"), ("not detected", "not root"));
        assert_eq!(why_lacking(&node, "docker"), ("unhealthy", "silent"));
    }
}
