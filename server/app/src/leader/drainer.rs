//! Migrates allocations off draining nodes, and makes the moves of surges and of a rebalancing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controllers::drain::{Drainer, Drains};
use state::{Command, Event, MoveSteps, Operation, State};

use crate::App;

/// Batches buffered for the drainer. If it falls further behind, it is rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// Interval at which active drains are checked for passed deadlines and healthy replacements.
const TICK: Duration = Duration::from_millis(100);
/// How long node changes are collected into one batch.
const BATCH_WINDOW: Duration = Duration::from_millis(20);
/// Maximum number of allocations migrated by one command.
const MOVES_MAX: usize = 4_096;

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
            _ = interval.tick(), if drainer.count() > 0 || app.state().moving_allocs().next().is_some() => {
                let before = app.clock.ticks();
                let drains = drainer.decide(&app.state(), app.clock.now_ns(), MOVES_MAX);
                // A decision reads every job on the draining nodes, and the scheduler needs this thread too.
                interval.reset_after(TICK.max(4 * app.clock.ticks().since(before)));
                advance(app, tenure, drains).await;
            }
        }
    }
}

/// Proposes the next migrations. A failure is retried on the next tick.
async fn advance(app: &App, tenure: u64, drains: Drains) {
    if drains.moves != MoveSteps::default() {
        let operation = Operation::AdvanceMoves { tenure, steps: drains.moves.clone() };
        match app.propose(Command::Operate { operation }).await {
            Ok(_) if !drains.moves.cancel.is_empty() => {
                tracing::info!(
                    allocs = drains.moves.cancel.len(),
                    "moves are given up, and their allocations stay"
                );
            }
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "failed to advance moves; will retry"),
        }
    }
    if drains.allocs.is_empty() && drains.nodes.is_empty() {
        return;
    }
    let (before, decided) = (app.state(), drains.clone());
    let operation =
        Operation::AdvanceDrains { tenure, allocs: drains.allocs, nodes: drains.nodes, seed: app.seed() };
    match app.propose(Command::Operate { operation }).await {
        Ok(_) => log(&before, &decided),
        Err(error) => tracing::debug!(%error, "failed to advance node drains; will retry"),
    }
}

/// Logs a line for each node whose drain has advanced.
fn log(state: &State, drains: &Drains) {
    let name = |node| state.node(node).map(|node| node.name.as_str()).unwrap_or_default();
    let mut moves = BTreeMap::new();
    for alloc in drains.allocs.iter().filter_map(|id| state.alloc(*id)) {
        *moves.entry(alloc.node_id).or_insert(0_usize) += 1;
    }
    for (node, allocs) in moves {
        tracing::info!(%node, name = name(node), allocs, "a drain moves allocations off a node");
    }
    for &node in &drains.nodes {
        tracing::info!(%node, name = name(node), "a node's drain is complete");
    }
}
