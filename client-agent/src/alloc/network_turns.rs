//! Makes and removes one allocation's network, one change at a time and each to its end.
//!
//! An engine or a plugin goes on with a request whose caller has left. A removal that overtook it would find nothing,
//! and the network that appears afterwards would keep its ports.

use std::sync::Arc;

use drivers::network::{self, AllocNetwork};
use model::Allocation;
use tokio::sync::{Mutex, watch};
use workdir::AllocDir;

use super::context::AllocContext;
use crate::task::resolv_conf::network_names;

#[derive(Clone)]
pub(super) struct NetworkTurns {
    context: Arc<AllocContext>,
    root: AllocDir,
    /// Held during a change.
    turn: Arc<Mutex<()>>,
    is_gone: watch::Sender<bool>,
}

impl NetworkTurns {
    pub(super) fn new(context: Arc<AllocContext>, root: AllocDir, alloc: &Allocation) -> Self {
        NetworkTurns {
            context,
            root,
            turn: Arc::default(),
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
        let (context, root) = (Arc::clone(&self.context), self.root.clone());
        let work = runtime::task::spawn(async move {
            let (_turn, node) = (turn, &context.tasks.node);
            let names = network_names(&alloc, &root, &node.now(), node.region());
            context.tasks.cancel.run_until_cancelled(context.networks.provide(&alloc, &root, names)).await
        });
        match work.await.map_err(|error| error.to_string())? {
            Some(provided) => provided,
            // The agent ends, which must not fail the allocation.
            None => std::future::pending().await,
        }
    }

    /// Removes the network, so that it can be made again.
    pub(super) async fn remove(&self, alloc: &Allocation) {
        let _turn = self.turn.lock().await;
        self.context.networks.remove(alloc, &self.root).await;
    }

    pub(super) async fn remove_for_good(&self, alloc: &Allocation) {
        let _turn = self.turn.lock().await;
        self.context.networks.remove(alloc, &self.root).await;
        self.is_gone.send_replace(true);
    }
}
