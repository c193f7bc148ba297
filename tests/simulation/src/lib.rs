//! The simulation level: three servers, their clients and client agents in one thread, driven by one seed.
//!
//! The state machine, Raft with its log and snapshots, the proposer, read barrier, scheduler, controllers and the
//! agents' reconciler are production code. Disk, network and clock are simulated, and `leader` replaces
//! `server/leader`. Tokio's paused clock jumps to the next timer when all tasks are idle, so a simulated minute takes
//! under a second and a seed always gives the same events in the same order.

mod agent;
mod client;
mod faults;
pub mod history;
mod leader;
mod network;
pub mod promise;
mod server;
mod settle;
mod slow;
mod story;
mod world;
mod zones;

use std::sync::Arc;
use std::time::Duration;

pub use faults::FaultCounts;
pub use promise::{Broken, Promise};
use story::Story;
use world::World;

/// Duration of the fault phase in simulated time.
const FAULT_PHASE_MS: u64 = 9_000;
/// How long a cluster may take to form.
const FORMING: Duration = Duration::from_secs(20);

/// The result of one seed.
#[derive(Debug, Clone)]
pub struct Report {
    pub seed: u64,
    /// The first promise that was broken.
    pub broken: Option<Broken>,
    /// Number of checks per promise, in the order of `Promise::ALL`.
    pub checked: [u64; Promise::COUNT],
    pub faults: FaultCounts,
    /// A hash over every event in order: the same for the same seed, always.
    pub trace: u64,
    /// The events, if requested.
    pub events: Vec<String>,
    /// Operations of clients that were acknowledged.
    pub acknowledged: u64,
}

/// Simulates one seed. With `keep`, the report includes the events.
///
/// # Panics
/// If the runtime cannot be built, which only requires memory.
pub fn run(seed: u64, keep: bool) -> Report {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("a runtime without threads needs only memory");
    let world = runtime.block_on(simulate(seed, keep));
    // Tasks of dead processes still wait for timers that never come.
    drop(runtime);
    // Break the reference cycle from server to network to world to server.
    world.leave();
    world.report()
}

async fn simulate(seed: u64, keep: bool) -> Arc<World> {
    let world = World::new(seed, keep);
    for number in 0..world.slots.len() {
        tokio::spawn(server::run(Arc::clone(&world), number));
    }
    if let Story::Slow(plan) = world.story {
        slow::run(&world, plan).await;
        return world;
    }
    if tokio::time::timeout(FORMING, world.leader()).await.is_err() {
        world.break_promise(Promise::ServerRestart, "no cluster formed although nothing went wrong".into());
        return world;
    }
    let has_zones = matches!(world.story, Story::Zones);
    if has_zones {
        zones::turn_on(&world).await;
    }
    for number in 0..world::NODES {
        tokio::spawn(agent::run(Arc::clone(&world), number));
    }
    let clients: Vec<_> =
        (0..world::CLIENTS).map(|number| tokio::spawn(client::run(Arc::clone(&world), number))).collect();
    let injector = tokio::spawn(faults::run(Arc::clone(&world), FAULT_PHASE_MS));
    for task in clients.into_iter().chain([injector]) {
        if task.await.is_err() {
            world.break_promise(Promise::ServerRestart, "the simulation itself panicked".into());
        }
        if world.is_broken() {
            return world;
        }
    }
    settle::run(&world).await;
    if has_zones && !world.is_broken() {
        zones::lose_a_voter(&world).await;
    }
    world
}
