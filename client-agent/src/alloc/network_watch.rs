//! Has the tasks' networks repaired and tested, and turns the result into events and a fault of the node.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use drivers::network::upkeep::{Member, Report, Upkeep};
use model::condition::ConditionKind;
use model::node::addresses::IPV4_ONLY_ATTRIBUTE;
use model::{AllocId, Allocation, EventKind};

use super::command::AllocCommand;
use super::context::AllocContext;
use super::network_probe::NetworkProbe;
use crate::clock::now_ns;
use crate::node::fingerprint::cni;
use crate::node::live::LiveNode;
use crate::task::event;

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// A fault counts only at the second look, so that a reload of the firewall can finish first.
const LOOK_AGAIN: Duration = Duration::from_secs(2);

/// With `reports_guard`, the node's fault includes that of the guard's rules.
pub(crate) async fn watch(
    context: Arc<AllocContext>,
    state_dir: PathBuf,
    mut probe: Option<NetworkProbe>,
    reports_guard: bool,
) {
    let (mut upkeep, mut is_suspected) = (Upkeep::new(context.networks.clone(), &state_dir), false);
    let live = &context.tasks.node;
    loop {
        note_address_family(&context).await;
        let node = live.now();
        if !cni::offers_bridge(&node.attributes) && context.networks.has_bridge_plugins() {
            live.change(|node| cni::offer_bridge(&mut node.attributes));
        }
        let networks = node.resources.networks.iter();
        let mut modes = vec!["bridge"];
        modes.extend(networks.map(|network| network.mode.as_str()).filter(|mode| mode.starts_with("cni/")));
        let reachable =
            node.resources.networks.iter().filter(|network| network.mode == "host" && !network.is_local());
        let devices = Vec::from_iter(reachable.map(|network| network.device.as_str()));
        let mut pause = LOOK_EVERY;
        if let Some(mut report) = upkeep.look(&modes, &devices, &|| members(&context), is_suspected).await {
            let is_new = !is_suspected && !report.faults.is_empty();
            is_suspected = !report.faults.is_empty();
            for (id, text) in &report.repairs {
                note(&context, *id, text);
            }
            // The plugins of a test would put their own rules in front of those that the repair is to bring back.
            if let Some(probe) = probe.as_mut().filter(|_| !is_suspected && !report.is_in_flux)
                && probe.look().await
            {
                pause = LOOK_AGAIN;
            }
            if let Some(found) = probe.as_ref().map(|probe| probe.report().clone()) {
                report.faults.extend(found.faults);
                report.broken_modes.extend(found.broken_modes);
            }
            report.faults.extend(context.guard.fault.borrow().clone().filter(|_| reports_guard));
            if is_new { pause = LOOK_AGAIN } else { publish(live, report) }
        }
        tokio::time::sleep(pause).await;
    }
}

/// Tells the scheduler which bridges cannot serve a node with IPv6 addresses.
pub(crate) async fn note_address_family(context: &AllocContext) {
    let node = context.tasks.node.now();
    let modes = context.networks.modes_without_ipv6(&node).await;
    let modes = Some(modes.join(",")).filter(|modes| !modes.is_empty());
    if modes.as_ref() != node.attributes.get(IPV4_ONLY_ATTRIBUTE) {
        context.tasks.node.change(|node| match modes {
            Some(modes) => drop(node.attributes.insert(IPV4_ONLY_ATTRIBUTE.to_owned(), modes)),
            None => drop(node.attributes.remove(IPV4_ONLY_ATTRIBUTE)),
        });
    }
}

/// An allocation that was placed before the servers knew of removed plugins waits for them, unless it is to end.
pub(super) async fn await_plugins(context: &AllocContext, alloc: &Allocation) {
    let Some(why) = context.networks.lost_plugin_of(alloc) else { return };
    note(context, alloc.id, &why);
    let is_wanted =
        || context.registry.get(alloc.id).is_some_and(|listing| !listing.alloc.borrow().terminal());
    while is_wanted() && context.networks.lost_plugin_of(alloc).is_some() {
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

fn members(context: &AllocContext) -> Vec<Member> {
    let members = context.registry.all().into_iter().filter_map(|(id, listing)| {
        let alloc = listing.alloc.borrow().clone();
        let mode = alloc.group()?.networks.first()?.mode.clone();
        drivers::network::needed(&alloc).then(|| Member { id, root: listing.root.clone(), mode })
    });
    members.collect()
}

fn note(context: &AllocContext, id: AllocId, text: &str) {
    let Some(listing) = context.registry.get(id) else { return };
    let alloc = listing.alloc.borrow().clone();
    log_alloc!(warn, alloc, text, "the machine has lost a part of the allocation's network");
    // A runner that is stuck must not hold up the repairs of others.
    let _ = listing.commands.try_send(AllocCommand::Note(event::told(EventKind::Driver, now_ns(), text)));
}

fn publish(live: &LiveNode, report: Report) {
    live.change_faults(|faults| faults.broken_networks = report.broken_modes);
    live.set_faults(ConditionKind::NetworkBroken, Vec::from_iter(report.faults));
}
