//! Has the tasks' networks checked and repaired, and turns the result into events and a fault of the node.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use drivers::network::upkeep::{Member, Report, Upkeep};
use model::condition::ConditionKind;
use model::{AllocId, Allocation, EventKind};

use super::command::AllocCommand;
use super::context::AllocContext;
use crate::clock::now_ns;
use crate::node::fingerprint::cni;
use crate::node::live::LiveNode;
use crate::task::event;

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// A fault counts only at the second look, so that a reload of the firewall can finish first.
const LOOK_AGAIN: Duration = Duration::from_secs(2);

pub(crate) async fn watch(context: Arc<AllocContext>, state_dir: PathBuf) {
    // No other user can read the firewall or run the plugins.
    if !nix::unistd::geteuid().is_root() {
        return std::future::pending().await;
    }
    let (mut upkeep, mut is_suspected) = (Upkeep::new(context.networks.clone(), &state_dir), false);
    let live = &context.tasks.node;
    loop {
        let node = live.now();
        if !cni::offers_bridge(&node.attributes) && context.networks.has_bridge_plugins() {
            live.change(|node| cni::offer_bridge(&mut node.attributes));
        }
        let networks = node.resources.networks.iter();
        let mut modes = vec!["bridge"];
        modes.extend(networks.map(|network| network.mode.as_str()).filter(|mode| mode.starts_with("cni/")));
        let mut pause = LOOK_EVERY;
        if let Some(report) = upkeep.look(&modes, &|| members(&context), is_suspected).await {
            let is_new = !is_suspected && !report.faults.is_empty();
            is_suspected = !report.faults.is_empty();
            for (id, text) in &report.repairs {
                note(&context, *id, text);
            }
            if is_new { pause = LOOK_AGAIN } else { publish(live, report) }
        }
        tokio::time::sleep(pause).await;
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
