//! Starts the agent's DNS listeners and its background work with Consul and Vault.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use runtime::task::vital;
use tokio::time::timeout;
use tokio_util::task::TaskTracker;

use crate::alloc::context::AllocContext;
use crate::api::dns::{self, Resolver, Sockets};
use crate::node::consul_in_use;
use crate::node::fingerprint;
use crate::peers::consul::service_logins::Signer;
use crate::peers::consul::sync::Registrar;

/// Pause before the bridge's port is tried again; the Docker engine may start after the agent.
const BRIDGE_RETRY: Duration = Duration::from_secs(15);
/// Time for asking the engine about its bridge, and for the last changes in Consul when the agent ends.
const PATIENCE: Duration = Duration::from_secs(3);

/// A DNS port that is taken, for example by a real Consul, is logged and left alone: tasks matter more.
pub(crate) async fn start(
    allocs: &Arc<AllocContext>,
    dns: Option<SocketAddr>,
    callers: Arc<config::Callers>,
    tracker: &TaskTracker,
) {
    let (node, cancel) = (&allocs.tasks.node, || allocs.tasks.cancel.clone());
    if let Some(vault) = allocs.tasks.inputs.vault.clone() {
        let node = Arc::clone(node);
        tracker.spawn(
            cancel()
                .run_until_cancelled_owned(vital("vault-version", async move {
                    let attributes = vault.fingerprint().await;
                    node.change(|node| node.attributes.extend(attributes));
                }))
                .boxed(),
        );
    } else if allocs.tasks.remotes.secrets_from_variables {
        node.change(|node| {
            drop(node.attributes.insert("vault.secrets_from_variables".into(), "true".into()))
        });
    }
    let following =
        consul_in_use::follow(Arc::clone(node), Arc::clone(&allocs.consul.consul), allocs.contact.clone());
    tracker.spawn(cancel().run_until_cancelled_owned(vital("consul-in-use", following)).boxed());
    start_consul(allocs, tracker);
    let Some(address) = dns else { return };
    let resolver = Resolver::new(&allocs.tasks, callers);
    match Sockets::bind(address).await {
        Ok(sockets) => drop(
            tracker.spawn(
                cancel()
                    .run_until_cancelled_owned(vital("dns", sockets.serve(Arc::clone(&resolver), None)))
                    .boxed(),
            ),
        ),
        Err(error) => tracing::error!(%address, %error, "discovery.dns_port stays closed"),
    }
    // The first attempt comes before any task starts, because tasks read the address from the node.
    let mut opened = open_bridge(allocs, &resolver).await;
    if let Err(error) = &opened {
        tracing::warn!(error, "tasks get no DNS on the bridge until its port 53 can be opened");
    }
    let allocs = Arc::clone(allocs);
    tracker.spawn(
        cancel()
            .run_until_cancelled_owned(vital("bridge-dns", async move {
                loop {
                    match opened {
                        Ok(serving) => return serving.await,
                        Err(_) => tokio::time::sleep(BRIDGE_RETRY).await,
                    }
                    opened = open_bridge(&allocs, &resolver).await;
                }
            }))
            .boxed(),
    );
}

fn start_consul(allocs: &AllocContext, tracker: &TaskTracker) {
    let tasks = &allocs.tasks;
    let (ledger, node) = (Arc::clone(&tasks.inputs.consul), Arc::clone(&tasks.node));
    fingerprint::consul::restore(&node, &ledger);
    let watching =
        vital("consul-attributes", fingerprint::consul::watch(Arc::clone(&tasks.consul), ledger, node));
    tracker.spawn(tasks.cancel.clone().run_until_cancelled_owned(watching).boxed());
    let signing = Arc::clone(&tasks.signing);
    let signer: Signer = Arc::new(move |alloc, service| {
        let signing = Arc::clone(&signing);
        async move { signing.sign_service(alloc, service).await }.boxed()
    });
    let mut registrar = Registrar::new(Arc::clone(&allocs.consul), tasks.node.id(), signer);
    let ended = tasks.cancel.clone();
    tracker.spawn(vital("consul-services", async move {
        ended.run_until_cancelled(registrar.run()).await;
        // A development agent has just ended its tasks.
        let _ = timeout(PATIENCE, registrar.compare()).await;
    }));
}

async fn open_bridge(
    allocs: &AllocContext,
    resolver: &Arc<Resolver>,
) -> Result<impl Future<Output = ()> + use<>, String> {
    let bridge = timeout(PATIENCE, allocs.networks.bridge_address()).await;
    dns::bridge::open(Arc::clone(resolver), bridge.map_err(|_| "the Docker engine does not answer")??)
}
