//! An index of this node's allocations for HTTP handlers, metrics and garbage collection.

use std::collections::BTreeMap;
use std::sync::Arc;

use drivers::network::AllocNetwork;
use model::resources::AllocatedPort;
use model::{AllocId, AllocUpdate, Allocation};
use parking_lot::RwLock;
use tokio::sync::{mpsc, watch};
use workdir::AllocDir;

use crate::alloc::checks;
use crate::alloc::command::AllocCommand;
use crate::task::config::{TaskSite, task_of};

/// A live view of one allocation, with the command channel of its runner.
#[derive(Clone)]
pub(crate) struct Listing {
    /// The allocation directory.
    pub(crate) root: AllocDir,
    pub(crate) tasks: Vec<String>,
    /// The allocation as the servers last sent it.
    pub(crate) alloc: watch::Receiver<Arc<Allocation>>,
    pub(crate) network: watch::Receiver<Option<AllocNetwork>>,
    /// True once no network of the allocation holds its ports.
    pub(crate) is_network_gone: watch::Receiver<bool>,
    /// Its tasks had ended when this agent began. `update` says so only a moment later.
    pub(crate) had_ended: bool,
    /// The latest client status.
    pub(crate) update: watch::Receiver<AllocUpdate>,
    pub(crate) checks: Arc<checks::Results>,
    pub(crate) commands: mpsc::Sender<AllocCommand>,
}

impl Listing {
    /// Describes a running task, for executing a command in it.
    pub(crate) fn site(&self, task: &str) -> TaskSite {
        let alloc = self.alloc.borrow().clone();
        TaskSite {
            task: task_of(&alloc, task),
            dirs: self.root.task(task),
            network: self.network.borrow().clone().unwrap_or_default(),
            alloc,
            generation: 0,
            started_at_ns: 0,
        }
    }
}

#[derive(Default)]
pub(crate) struct AllocRegistry {
    listings: RwLock<BTreeMap<AllocId, Arc<Listing>>>,
    is_restored: watch::Sender<bool>,
}

impl AllocRegistry {
    pub(crate) fn get(&self, id: AllocId) -> Option<Arc<Listing>> {
        self.listings.read().get(&id).cloned()
    }

    pub(crate) fn put(&self, id: AllocId, listing: Listing) {
        self.listings.write().insert(id, Arc::new(listing));
    }

    /// Says that the allocations of the client state are listed.
    pub(crate) fn set_restored(&self) {
        self.is_restored.send_replace(true);
    }

    pub(crate) async fn until_restored(&self) {
        // The sender lives as long as `self`.
        let _ = self.is_restored.subscribe().wait_for(|is_restored| *is_restored).await;
    }

    /// The allocations that have not ended.
    pub(crate) fn live(&self) -> Vec<Arc<Allocation>> {
        let live = self
            .all()
            .into_iter()
            .filter(|(_, listing)| !listing.had_ended && !listing.update.borrow().client_status.terminal());
        live.map(|(_, listing)| listing.alloc.borrow().clone()).collect()
    }

    /// The ports of those.
    pub(crate) fn ports(&self) -> Vec<AllocatedPort> {
        self.live().iter().flat_map(|alloc| alloc.resources.ports.to_vec()).collect()
    }

    pub(crate) fn remove(&self, id: AllocId) {
        self.listings.write().remove(&id);
    }

    /// True if a task of the allocation is known to have begun here.
    pub(crate) fn has_begun(&self, id: AllocId) -> bool {
        self.get(id).is_some_and(|listing| {
            listing.update.borrow().task_states.values().any(model::TaskState::has_begun)
        })
    }

    /// An allocation that has not ended and mounts the host volume of this name.
    pub(crate) fn user_of_volume(&self, name: &str) -> Option<AllocId> {
        let uses = |listing: &Listing| {
            !listing.update.borrow().client_status.terminal() && listing.alloc.borrow().mounts(name)
        };
        self.all().into_iter().find(|(_, listing)| uses(listing)).map(|(id, _)| id)
    }

    pub(crate) fn all(&self) -> Vec<(AllocId, Arc<Listing>)> {
        let listings = self.listings.read();
        listings.iter().map(|(id, listing)| (*id, Arc::clone(listing))).collect()
    }
}
