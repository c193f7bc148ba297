//! Makes and removes one allocation's network, one change at a time and each to its end.
//!
//! An engine or a plugin goes on with a request whose caller has left. A removal that overtook it would find nothing,
//! and the network that appears afterwards would keep its ports.

use std::collections::BTreeSet;
use std::sync::Arc;

use drivers::network::{self, AllocNetwork, mesh_ports};
use drivers::{SharedNetwork, TaskNetwork};
use model::{Allocation, EventKind};
use tokio::sync::{Mutex, watch};
use workdir::AllocDir;

use super::command::AllocCommand;
use super::context::AllocContext;
use crate::clock::now_ns;
use crate::task::event;
use crate::task::mesh::ports::behind_proxies;
use crate::task::resolv_conf::network_names;

#[derive(Clone)]
pub(super) struct NetworkTurns {
    context: Arc<AllocContext>,
    root: AllocDir,
    /// Held during a change.
    turn: Arc<Mutex<()>>,
    is_gone: watch::Sender<bool>,
    /// `None` while the allocation has no namespace.
    mesh: Arc<Mutex<Option<MeshPorts>>>,
}

/// The ports that are closed in a namespace.
struct MeshPorts {
    network: SharedNetwork,
    closed: BTreeSet<u16>,
}

impl NetworkTurns {
    pub(super) fn new(context: Arc<AllocContext>, root: AllocDir, alloc: &Allocation) -> Self {
        NetworkTurns {
            context,
            root,
            turn: Arc::default(),
            mesh: Arc::default(),
            is_gone: watch::Sender::new(!network::needed(alloc)),
        }
    }

    /// True once the allocation has no network of its own, and will get none.
    pub(super) fn is_gone(&self) -> watch::Receiver<bool> {
        self.is_gone.subscribe()
    }

    /// Makes the network or finds it. Once that has begun, it goes on even if the caller is cancelled.
    pub(super) async fn provide(&self, alloc: Arc<Allocation>) -> Result<AllocNetwork, String> {
        let turn = Arc::clone(&self.turn).lock_owned().await;
        if *self.is_gone.borrow() {
            return Ok(AllocNetwork::default());
        }
        let (context, root, turns) = (Arc::clone(&self.context), self.root.clone(), self.clone());
        let work = runtime::task::spawn(async move {
            let (_turn, node) = (turn, &context.tasks.node);
            let names = network_names(&alloc, &root, &node.now(), node.region());
            let provided = async {
                let network = context.networks.provide(&alloc, &root, names).await?;
                if let TaskNetwork::Shared(shared) = &network.task {
                    *turns.mesh.lock().await =
                        Some(MeshPorts { network: shared.clone(), closed: BTreeSet::new() });
                    // An update may have arrived meanwhile.
                    let listed = context.registry.get(alloc.id).map(|listing| listing.alloc.borrow().clone());
                    turns.close_mesh_ports(&listed.unwrap_or(alloc)).await;
                }
                Ok(network)
            };
            context.tasks.cancel.run_until_cancelled(provided).await
        });
        match work.await.map_err(|error| error.to_string())? {
            Some(provided) => provided,
            // The agent ends, which must not fail the allocation.
            None => std::future::pending().await,
        }
    }

    /// Closes the ports behind the allocation's proxies to the bridge. If that fails, the tasks run with an event.
    pub(super) async fn close_mesh_ports(&self, alloc: &Allocation) {
        let (mut mesh, node) = (self.mesh.lock().await, &self.context.tasks.node);
        let Some(mesh) = mesh.as_mut() else { return };
        let ports = behind_proxies(alloc, &node.now(), node.region());
        if ports == mesh.closed {
            return;
        }
        let Err(error) = mesh_ports::close(&mesh.network, &ports).await else {
            mesh.closed = ports;
            return;
        };
        log_alloc!(warn, alloc, %error, "the ports behind the mesh stay open to the bridge");
        let text = format!("The ports behind the mesh stay open to the bridge, because {error}");
        if let Some(listing) = self.context.registry.get(alloc.id) {
            // The runner itself may be the caller.
            let _ = listing.commands.try_send(AllocCommand::Note(event::told(
                EventKind::Driver,
                now_ns(),
                &text,
            )));
        }
    }

    /// Removes the network, so that it can be made again.
    pub(super) async fn remove(&self, alloc: &Allocation) {
        let _turn = self.turn.lock().await;
        self.take_down(alloc).await;
    }

    pub(super) async fn remove_for_good(&self, alloc: &Allocation) {
        let _turn = self.turn.lock().await;
        self.take_down(alloc).await;
        self.is_gone.send_replace(true);
    }

    async fn take_down(&self, alloc: &Allocation) {
        *self.mesh.lock().await = None;
        self.context.networks.remove(alloc, &self.root).await;
    }
}
