//! Delays an allocation's start until the allocations that it replaces or preempts on this node have ended, and
//! no older one uses its devices, cores or ports, or writes the data that it takes over.
//!
//! The scheduler has given their resources to the new allocation. Running both at once would overcommit the node, and
//! they could collide on a static port or a host volume.

use std::future;

use model::{AllocId, AllocUpdate, Allocation, Node, TaskRunState};
use tokio::sync::watch;

use crate::alloc::registry::AllocRegistry;

/// Tells from an allocation's status that it is out of the way.
type IsOver = fn(&AllocUpdate) -> bool;

#[derive(Default)]
pub(super) struct Predecessors {
    /// Status channels of the allocations that must end first.
    running: Vec<(watch::Receiver<AllocUpdate>, IsOver)>,
    /// The networks that must be gone first. One is removed after its allocation has ended, and has its ports until then.
    networks: Vec<watch::Receiver<bool>>,
    /// One of them belongs to another group, which writes the allocation's data. The job may keep that group for ever.
    has_former_writer: bool,
}

impl Predecessors {
    /// Finds the predecessors that still run on this node. All are older, so no two allocations wait for each other.
    pub(super) fn of(alloc: &Allocation, line: &[AllocId], registry: &AllocRegistry, node: &Node) -> Self {
        let before = line.iter().chain(&alloc.preempted_allocations).copied();
        let replaced = before.filter_map(|id| registry.get(id)).map(|listing| (listing, has_ended as IsOver));
        // A plan may give what one allocation leaves to any of those that it places.
        let holders = registry.all().into_iter().map(|(_, listing)| listing).filter(|listing| {
            let other = listing.alloc.borrow();
            other.create_index < alloc.create_index
                && (alloc.resources.collide_with(&other.resources) || writes_after(alloc, &other, node))
        });
        let holders = Vec::from_iter(holders);
        let has_former_writer = holders.iter().any(|listing| {
            !runs_no_task(&listing.update.borrow())
                && alloc.data_taken_from(&listing.alloc.borrow()).is_some()
        });
        let networks = holders.iter().map(|listing| listing.is_network_gone.clone());
        let networks = networks.filter(|is_gone| !*is_gone.borrow()).collect();
        let all = replaced.chain(holders.into_iter().map(|listing| (listing, runs_no_task as IsOver)));
        let running = all.filter(|(listing, is_over)| !is_over(&listing.update.borrow()));
        Predecessors {
            running: running.map(|(listing, is_over)| (listing.update.clone(), is_over)).collect(),
            networks,
            has_former_writer,
        }
    }

    pub(super) fn all_ended(&self) -> bool {
        self.running.is_empty() && self.networks.is_empty()
    }

    pub(super) fn awaits_other_group(&self) -> bool {
        self.has_former_writer && !self.all_ended()
    }

    /// Waits for one predecessor to end; never returns if none is left. Cancel-safe.
    pub(super) async fn wait(&mut self) {
        // A closed channel means that the predecessor has ended and was removed.
        if let Some((next, is_over)) = self.running.last_mut() {
            let _ = next.wait_for(*is_over).await;
            self.running.pop();
        } else if let Some(next) = self.networks.last_mut() {
            let _ = next.wait_for(|is_gone| *is_gone).await;
            self.networks.pop();
        } else {
            future::pending::<()>().await;
        }
    }
}

/// True if the allocation takes over data that the other may still write. The scheduler gives data away as soon as it
/// has told the writer to stop, or has lost it, and the two allocations need not have the same name.
fn writes_after(alloc: &Allocation, other: &Allocation, node: &Node) -> bool {
    let is_same_job = (&alloc.namespace, &alloc.job_id) == (&other.namespace, &other.job_id);
    node.contested_volume(&Vec::from_iter(alloc.host_volumes()), other.host_volumes()).is_some()
        || is_same_job && returns_to_its_data(alloc, other)
        || alloc.data_taken_from(other).is_some()
}

/// A protected group returns to a node that was lost. Its lost allocation may still run there, although the servers have
/// forgotten it.
fn returns_to_its_data(alloc: &Allocation, other: &Allocation) -> bool {
    alloc.name == other.name
        && !alloc.is_canary()
        && !other.is_canary()
        && alloc.group().is_some_and(|group| group.pinning_volumes().next().is_some())
}

fn has_ended(update: &AllocUpdate) -> bool {
    update.client_status.terminal()
}

/// Its end may still wait for an unmount, and the allocation that asks may be the plugin which has to make it.
fn runs_no_task(update: &AllocUpdate) -> bool {
    let tasks = &update.task_states;
    has_ended(update) || !tasks.is_empty() && tasks.values().all(|task| task.state == TaskRunState::Dead)
}
