//! Keeps the rules current that close private ports to visitors, and the cloud's metadata service to tasks.

mod plan;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use drivers::firewall::FirewallError;
use drivers::network::guard::{self, Guard, MACHINE_TABLE, Rules};
use model::Allocation;
use model::condition::ConditionKind;
use sha2::{Digest, Sha256};
use sorting::Inserted;
use template::{Lookup, Query};
use tokio::sync::watch;
use tokio::time::Instant;

use super::context::AllocContext;
use crate::node::listeners::holders::{Holder, Holders};
use crate::node::listeners::{self, Listener};
use crate::options::Options;
use crate::task::template_data::Subscription;
use plan::Plan;

/// So long may a port stay closed after its allocation has ended.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// So long may a new program's port be closed because it has the number of a private port.
const LISTENERS_EVERY: Duration = Duration::from_secs(5);
/// After a failure, which mostly needs an operator.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Lets allocations wait for the rules, so that none of their tasks listens or calls before those are in force.
#[derive(Default)]
pub(crate) struct Requests {
    made: watch::Sender<u64>,
    /// The last request whose allocation the rules have covered; `None` for an agent without a guard.
    served: watch::Sender<Option<u64>>,
    /// A sentence while something is open against the operator's will.
    pub(super) fault: watch::Sender<Option<String>>,
}

impl Requests {
    /// Call this before the first allocation begins, if [`keep`] is going to run.
    pub(crate) fn expect_guard(&self) {
        self.served.send_replace(Some(0));
    }
}

/// Waits until the rules cover an allocation that is listed, or have failed. False if the agent ends first.
pub(super) async fn covers(context: &AllocContext, alloc: &Allocation) -> bool {
    if !plan::concerns(alloc) {
        return true;
    }
    let (mut served, mut own) = (context.guard.served.subscribe(), 0);
    context.guard.made.send_modify(|last| {
        *last += 1;
        own = *last;
    });
    let covered = async { served.wait_for(|served| served.is_none_or(|last| last >= own)).await.is_ok() };
    context.tasks.cancel.run_until_cancelled(covered).await.is_some()
}

/// `options` are those of the last reload.
pub(crate) async fn keep(context: Arc<AllocContext>, options: watch::Receiver<Options>) {
    // Rules without the restored allocations would open their ports.
    context.registry.until_restored().await;
    let first = options.borrow().clone();
    let (mut guard, mut requests) = (Guard::new(table(&first)), context.guard.made.subscribe());
    let (mut subscription, query) =
        (Subscription::of_node(&context.tasks.answers), Query::Catalog(Lookup::MachineAddresses));
    let (mut machines, mut sockets) = (None::<BTreeSet<IpAddr>>, Sockets::new(&first));
    loop {
        let request = *requests.borrow_and_update();
        let mut plan = Plan::of(&context, &first, options.borrow().network_interface.is_some());
        plan.spare(sockets.near(&plan).await);
        let mut rules = plan.rules;
        // A node that has reached the limit of its questions asks again at the next look.
        let _ = subscription.follow(rules.private.iter().map(|_| query.clone()).inserted());
        if let Some(private) = &mut rules.private {
            if let Some(told) = subscription.told().remove(&query) {
                machines = Some(told.instances.iter().filter_map(|one| one.address.parse().ok()).inserted());
            } else if machines.is_none() {
                machines = Some(guard.machines_in_force().await);
            }
            private.machines = machines.clone().unwrap_or_default();
        }
        let open = what_is_closed(&rules);
        let fault = guard.keep(rules).await.err().map(|error| sentence(&open, &error));
        let pause = if fault.is_none() { LOOK_EVERY } else { RETRY_DELAY };
        report(&context, fault, first.dev);
        context.guard.served.send_replace(Some(request));
        tokio::select! {
            () = subscription.changed() => {}
            () = guard.until_in_doubt() => {}
            _ = requests.changed() => {}
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// Removes the rules of an agent whose tasks have all ended. Those of a whole machine stay until `cluster reset`.
pub(crate) async fn remove(state_dir: &Path) {
    if let Err(error) = guard::remove(&table_of_agent(state_dir)).await {
        tracing::warn!(%error, "cannot remove the firewall rules for the node's tasks");
    }
}

/// Removes the rules of a machine from `cluster init` or `join`.
///
/// # Errors
/// They exist, and `nft` refuses to delete them.
pub async fn remove_public_link_rules() -> Result<(), FirewallError> {
    guard::remove(MACHINE_TABLE).await
}

fn table(options: &Options) -> String {
    if options.owns_network { MACHINE_TABLE.to_owned() } else { table_of_agent(&options.state_dir) }
}

/// Several agents may share a machine.
fn table_of_agent(state_dir: &Path) -> String {
    format!("{MACHINE_TABLE}-{}", hex::encode(&Sha256::digest(state_dir.as_os_str().as_bytes())[..4]))
}

/// The subjects of the rules, each with the key that gives it up.
fn what_is_closed(rules: &Rules) -> String {
    let ports = rules.private.is_some().then_some("private ports to visitors (client.guard_private_ports)");
    let metadata = (!rules.metadata.is_empty())
        .then_some("a cloud's metadata service to tasks (client.allow_cloud_metadata)");
    Vec::from_iter(ports.into_iter().chain(metadata)).join(" and ")
}

fn sentence(open: &str, error: &FirewallError) -> String {
    match open {
        "" => format!("The agent cannot remove its firewall rules: {error}"),
        _ => format!("The agent needs root and the package nftables to close {open}: {error}"),
    }
}

/// A developer's agent only logs it, because it seldom has root.
fn report(context: &AllocContext, fault: Option<String>, is_dev: bool) {
    if *context.guard.fault.borrow() == fault {
        return;
    }
    if let Some(why) = &fault {
        tracing::warn!(why, "the node runs its tasks without its firewall rules");
    }
    // Under root, the watcher of the networks reports it with its own faults.
    if !is_dev && !nix::unistd::geteuid().is_root() {
        context.tasks.node.set_fault(ConditionKind::NetworkBroken, fault.clone());
    }
    context.guard.fault.send_replace(fault);
}

/// The listeners that have the number of a private port, as last seen.
struct Sockets {
    holders: Holders,
    last: Option<(Instant, Vec<model::resources::AllocatedPort>)>,
    found: Vec<(Listener, Holder)>,
}

impl Sockets {
    fn new(options: &Options) -> Sockets {
        Sockets { holders: Holders::new(options.alloc_dir.clone()), last: None, found: Vec::new() }
    }

    async fn near(&mut self, plan: &Plan) -> &[(Listener, Holder)] {
        let ports = plan.private_ports();
        if ports.is_empty() {
            return &[];
        }
        if self.last.as_ref().is_none_or(|(at, then)| *then != ports || at.elapsed() >= LISTENERS_EVERY) {
            self.last = Some((Instant::now(), ports.clone()));
            let mut holders = self.holders.clone();
            let look = runtime::task::spawn_blocking(move || {
                let mut found = listeners::all();
                found.retain(|one| plan::is_in_question(one, &ports));
                (holders.of(found), holders)
            });
            if let Ok(looked) = look.await {
                (self.found, self.holders) = looked;
            }
        }
        &self.found
    }
}
