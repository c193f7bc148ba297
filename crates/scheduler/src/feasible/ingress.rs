//! Keeps the ingress's ports for its proxy, also on a node on which that does not run at the moment.

use std::sync::Arc;

use model::ingress::{NAMESPACE, PROXY_JOB};
use model::job::PortAsk;
use model::resources::ports;
use model::{Job, JobKey, Node, TaskGroup};
use state::State;

use super::{Checker, in_reach};

/// The proxy's job, for a group that asks for the number of one of its ports.
pub(super) struct KeptPorts(Arc<Job>);

impl KeptPorts {
    pub(super) fn of(state: &State, job: &Job, group: &TaskGroup) -> Option<KeptPorts> {
        if job.namespace == NAMESPACE || static_ports(group).next().is_none() {
            return None;
        }
        let proxy = state.job(&JobKey::new(NAMESPACE, PROXY_JOB)).filter(|proxy| !proxy.stop)?;
        let mut kept = proxy.task_groups.iter().flat_map(static_ports);
        kept.any(|kept| static_ports(group).any(|own| own.value == kept.value))
            .then(|| KeptPorts(Arc::clone(proxy)))
    }

    /// It also holds with `ignore_collision`, with which a task could answer the proxy's visitors.
    pub(super) fn reason_against(&self, group: &TaskGroup, node: &Node) -> Option<String> {
        let proxy = &self.0;
        let runs_there = |own: &&TaskGroup| {
            in_reach(proxy, node) && Checker::new(proxy, own).reason_against(node).is_none()
        };
        let mut kept = proxy.task_groups.iter().filter(runs_there).flat_map(static_ports);
        let kept = kept.find(|kept| {
            static_ports(group).any(|own| own.value == kept.value && share_address(node, own, kept))
        })?;
        Some(format!("the ingress has port {}; ask for a host with the tag \"https=HOST\"", kept.value))
    }
}

fn static_ports(group: &TaskGroup) -> impl Iterator<Item = &PortAsk> {
    ports::asked(group).flat_map(|ask| &ask.reserved_ports)
}

fn share_address(node: &Node, one: &PortAsk, other: &PortAsk) -> bool {
    ports::addresses(node, one).any(|own| ports::addresses(node, other).any(|theirs| own.ip == theirs.ip))
}
