//! Has other nodes call the ports that a node has opened to test its network.
//!
//! The node names only ports. Their address is the one that it has registered for its tasks.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use api::actions::{NodeCallRequest, NodeCalled};
use http::Method;
use model::node::call_back::{Arrival, CallBack, PORTS_MAX};
use model::{Node, NodeId, NodeStatus};
use sorting::SliceOrder;
use state::State;

use super::route_to_agent::ask_agent_as_server;
use crate::Nodes;

/// A second caller tells this node's fault from the first caller's own.
const CALLERS_MAX: usize = 2;
/// A caller tries a small packet, a full one and then several sizes, each for four seconds.
const TIMEOUT: Duration = Duration::from_secs(15);

impl Nodes<'_> {
    /// The results of the nodes that have answered. Ports that are no numbers are left out.
    pub async fn call_back(self, node: NodeId, ports: &str) -> Vec<CallBack> {
        let state = self.app.state();
        let Some((node, address)) = state.node(node).and_then(|node| Some((node, shared_address(node)?)))
        else {
            return Vec::new();
        };
        let ports = ports.split(',').filter_map(|port| port.parse().ok()).take(PORTS_MAX);
        let targets = Vec::from_iter(ports.map(|port| SocketAddr::new(address, port)));
        let mut results = Vec::new();
        for (caller, address) in callers(&state, node, address) {
            let Ok(Some(arrivals)) =
                tokio::time::timeout(TIMEOUT, self.ask_to_call(caller.id, &targets)).await
            else {
                continue;
            };
            let is_whole = arrivals.iter().all(|(_, arrival)| *arrival == Arrival::Whole);
            results.push(CallBack { caller: caller.name.clone(), address: address.to_string(), arrivals });
            if is_whole {
                break;
            }
        }
        results
    }

    async fn ask_to_call(self, caller: NodeId, targets: &[SocketAddr]) -> Option<Vec<(SocketAddr, Arrival)>> {
        let asked = NodeCallRequest { addresses: targets.iter().map(SocketAddr::to_string).collect() };
        let (target, body) = (format!("/v1/client/call?node_id={caller}"), serde_json::to_vec(&asked).ok()?);
        let response =
            ask_agent_as_server(&self.app.shared(), caller, Method::PUT, &target, body.into()).await.ok()?;
        let is_success = response.status.is_success();
        let body = response.body.whole().await.ok().filter(|_| is_success)?;
        let called: NodeCalled = api::json::from_slice(&body).ok()?;
        Some(
            targets
                .iter()
                .copied()
                .zip(called.largest_packets.into_iter().map(Arrival::from_bytes))
                .collect(),
        )
    }
}

/// The address of a node's tasks, unless only its own machine reaches that.
fn shared_address(node: &Node) -> Option<IpAddr> {
    node.task_network().filter(|network| !network.is_local())?.ip.parse().ok()
}

/// The next nodes by id, so that each calls about as often as it is called. An operator may have cut the ways between
/// datacenters and between pools.
fn callers<'a>(state: &'a State, called: &Node, address: IpAddr) -> Vec<(&'a Arc<Node>, IpAddr)> {
    let neighbours = state.nodes().filter(|node| {
        (&node.datacenter, &node.node_pool) == (&called.datacenter, &called.node_pool)
            && node.machine() != called.machine()
            && node.status == NodeStatus::Ready
    });
    let of_family = |node: &'a Arc<Node>| {
        Some((node, shared_address(node).filter(|own| own.is_ipv4() == address.is_ipv4())?))
    };
    let mut callers = Vec::from_iter(neighbours.filter_map(of_family));
    callers.order_by_key(|(node, _)| (node.id < called.id, node.id));
    callers.truncate(CALLERS_MAX);
    callers
}
