//! Keeps the rules current that close private ports to the public link.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use drivers::network::public_link::{self, Guard, Rules};
use model::Node;
use model::node::addresses::PUBLIC_HOST_NETWORK;
use sorting::Inserted;
use template::{Lookup, Query};
use tokio::sync::watch;

use super::context::AllocContext;
use crate::task::template_data::Subscription;

/// So long may the ports be open after another program has flushed all rules.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// After a failure, which mostly needs an operator.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// `fault` gets a sentence while the ports are open against the operator's will.
pub(crate) async fn guard(context: Arc<AllocContext>, is_wanted: bool, fault: watch::Sender<Option<String>>) {
    let (mut guard, mut arrivals) = (None, context.registry.arrivals());
    let (mut subscription, query) =
        (Subscription::of_node(&context.tasks.answers), Query::Catalog(Lookup::MachineAddresses));
    let mut may_have_table = true;
    loop {
        let rules = rules(&context, &context.tasks.node.now()).filter(|_| is_wanted);
        // A node that has reached the limit of its questions asks again at the next look.
        let _ = subscription.follow(rules.iter().map(|_| query.clone()).inserted());
        let result = match (rules, subscription.told().remove(&query)) {
            (Some(rules), Some(told)) => {
                let machines = told.instances.iter().filter_map(|one| one.address.parse().ok()).inserted();
                may_have_table = true;
                guard.get_or_insert_with(Guard::default).keep(Rules { machines, ..rules }).await
            }
            // Rules without the machines' addresses would cut some off, so those of the last agent stay.
            (Some(_), None) => Ok(()),
            (None, _) if std::mem::take(&mut may_have_table) => {
                guard = None;
                public_link::remove().await
            }
            (None, _) => Ok(()),
        };
        let pause = if result.is_ok() { LOOK_EVERY } else { RETRY_DELAY };
        fault.send_replace(result.err().map(|error| {
            format!("Private ports are open to the public link, because the agent needs the package nftables to close them: {error}")
        }));
        tokio::select! {
            () = subscription.changed() => {}
            _ = arrivals.changed() => {}
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// `None` unless the tasks' address is on another device than the public one.
fn rules(context: &AllocContext, node: &Node) -> Option<Rules> {
    let (networks, tasks) = (&node.resources.networks, node.task_network()?);
    let public = networks.iter().filter(|network| network.has_name(PUBLIC_HOST_NETWORK));
    let public_devices: BTreeSet<String> = public.map(|network| network.device.clone()).inserted();
    if public_devices.is_empty() || public_devices.contains(&tasks.device) {
        return None;
    }
    let private = Vec::from_iter(networks.iter().filter(|network| network.device == tasks.device));
    let dynamic = node.resources.min_dynamic_port..=node.resources.max_dynamic_port;
    let ports = context
        .registry
        .ports()
        .into_iter()
        .filter(|port| private.iter().any(|network| network.ip == port.host_ip));
    let fixed: BTreeSet<u16> = ports.map(|port| port.value).filter(|port| !dynamic.contains(port)).inserted();
    Some(Rules {
        public_devices,
        private_devices: context
            .networks
            .bridge_devices()
            .into_iter()
            .chain([tasks.device.clone()])
            .inserted(),
        private_addresses: private.iter().filter_map(|network| network.ip.parse().ok()).inserted(),
        ports: fixed.into_iter().map(|port| port..=port).chain([dynamic]).collect(),
        machines: BTreeSet::new(),
    })
}
