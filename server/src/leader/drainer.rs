//! Migrates allocations off draining nodes.

use std::sync::Arc;
use std::time::Duration;

use controllers::drain::Drainer;
use state::{Command, Event, Operation};

use crate::app::App;

/// Batches buffered for the drainer. If it falls further behind, it is rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// Interval at which active drains are checked for passed deadlines and healthy replacements.
const TICK: Duration = Duration::from_millis(100);
/// How long node changes are collected into one batch.
const BATCH_WINDOW: Duration = Duration::from_millis(20);
/// Maximum number of allocations migrated by one command.
const MOVES_MAX: usize = 1_024;

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    loop {
        follow(&app, tenure).await;
    }
}

/// Runs until the subscription has missed a batch.
async fn follow(app: &Arc<App>, tenure: u64) {
    let mut batches = app.raft.subscribe(CAPACITY);
    let mut drainer = Drainer::new(batches.start());
    let mut interval = tokio::time::interval(TICK);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            batch = batches.next() => {
                let Ok(batch) = batch else { return };
                batches.pause(BATCH_WINDOW);
                for (_, event) in &batch.events {
                    match event {
                        Event::Node(node) => drainer.note(node),
                        Event::NodeRemoved(node) => drainer.forget(node.id),
                        _ => {}
                    }
                }
            }
            _ = interval.tick(), if drainer.count() > 0 => advance(app, tenure, &drainer).await,
        }
    }
}

/// Proposes the next migrations. A failure is retried on the next tick.
async fn advance(app: &App, tenure: u64, drainer: &Drainer) {
    let drains = drainer.decide(&app.state(), app.clock.now_ns(), MOVES_MAX);
    if drains == controllers::drain::Drains::default() {
        return;
    }
    let (allocs, nodes) = (drains.allocs.len(), drains.nodes.len());
    let operation =
        Operation::AdvanceDrains { tenure, allocs: drains.allocs, nodes: drains.nodes, seed: app.seed() };
    match app.propose(Command::Operate { operation }).await {
        Ok(_) => tracing::info!(allocs, nodes, "advanced node drains"),
        Err(error) => tracing::debug!(%error, "failed to advance node drains; will retry"),
    }
}
