//! Metrics for allocations and tasks by status, and for allocated and free resources.

use model::resources::fit::ResourceAmount;
use model::{AllocUpdate, Allocation, ClientStatus, Node, TaskRunState};
use runtime::metrics::{Labels, Scrape};

use crate::alloc::registry::AllocRegistry;

pub(super) fn collect(node: &Node, registry: &AllocRegistry, labels: &Labels, scrape: &mut Scrape) {
    let (mut allocs, mut tasks) = (Vec::new(), Vec::new());
    let (mut taken, mut max_memory_mb) = (ResourceAmount::default(), 0);
    for (_, listing) in registry.all() {
        let (alloc, update) = (listing.alloc.borrow().clone(), listing.update.borrow().clone());
        allocs.push(status(&alloc, &update, registry));
        tasks.extend(update.task_states.values().map(|task| task.state));
        if !update.client_status.terminal() {
            taken = taken.plus(ResourceAmount::of_alloc(&alloc.resources));
            let limits = alloc.resources.tasks.values().map(|task| task.memory_max_mb.max(task.memory_mb));
            max_memory_mb = limits.fold(max_memory_mb, i64::saturating_add);
        }
    }
    let mut gauge = |name: &str, value: f64| scrape.gauge(&format!("nomad.client.{name}"), labels, value);
    for status in ["blocked", "migrating", "pending", "running", "terminal"] {
        gauge(
            &format!("allocations.{status}"),
            allocs.iter().filter(|other| **other == status).count() as f64,
        );
    }
    for state in [TaskRunState::Pending, TaskRunState::Running, TaskRunState::Dead] {
        gauge(
            &format!("tasks.{}", state.as_str()),
            tasks.iter().filter(|other| **other == state).count() as f64,
        );
    }
    for (name, room) in [("allocated", taken), ("unallocated", ResourceAmount::of_node(node).minus(taken))] {
        gauge(&format!("{name}.cpu"), room.cpu as f64);
        gauge(&format!("{name}.memory"), room.memory_mb as f64);
        gauge(&format!("{name}.disk"), room.disk_mb as f64);
    }
    gauge("allocated.max_memory", max_memory_mb as f64);
}

/// A pending allocation is blocked while one that it replaces runs here, and migrating while it waits for a disk.
fn status(alloc: &Allocation, update: &AllocUpdate, registry: &AllocRegistry) -> &'static str {
    let runs = |id| registry.get(id).is_some_and(|other| !other.update.borrow().client_status.terminal());
    let mut replaced = alloc.preempted_allocations.iter().copied().chain([alloc.previous_allocation]);
    let migrates = !alloc.previous_allocation.is_nil()
        && alloc.group().is_some_and(|group| group.ephemeral_disk.migrate);
    let only_received = update.task_states.values().all(|task| task.events.len() <= 1);
    match update.client_status {
        status if status.terminal() => "terminal",
        ClientStatus::Pending if replaced.any(runs) => "blocked",
        ClientStatus::Pending if migrates && only_received => "migrating",
        ClientStatus::Pending => "pending",
        _ => "running",
    }
}
