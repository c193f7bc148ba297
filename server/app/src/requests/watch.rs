//! Wakes blocking queries by table and agent sessions by node.
//!
//! A waiting query costs a slot in a watch channel and no extra task. It re-reads the state when woken.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use model::injected_faults::{self, Bug};
use state::{Event, State, Table};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::App;

/// Batches buffered for this task. If it falls further behind, it resubscribes and rechecks everything.
const CAPACITY: usize = 4_096;

/// One watch channel per table, carrying its last index.
pub struct TableWatch {
    tables: Vec<watch::Sender<u64>>,
}

impl TableWatch {
    pub fn new(state: &State) -> Self {
        let sender = |&table: &Table| watch::Sender::new(state.table_index(table));
        TableWatch { tables: Table::ALL.iter().map(sender).collect() }
    }

    fn publish(&self, state: &State) {
        for (&table, sender) in Table::ALL.iter().zip(&self.tables) {
            let index = state.table_index(table);
            sender.send_if_modified(|known| {
                let lost = injected_faults::is_active(Bug::LostWakeUp) && index.is_multiple_of(3);
                std::mem::replace(known, index) != index && !lost
            });
        }
    }

    /// Waits until one of the tables goes beyond `index`, or until the deadline.
    pub async fn changed(&self, tables: &[Table], index: u64, deadline: tokio::time::Instant) {
        // A timeout is normal: the query then returns the current data.
        let _ = tokio::time::timeout_at(deadline, self.beyond(tables, index)).await;
    }

    /// Waits until one of the tables goes beyond `index`.
    pub(crate) async fn beyond(&self, tables: &[Table], index: u64) {
        let wait_for = |table: &Table| {
            let mut receiver = self.tables[table.number()].subscribe();
            Box::pin(async move {
                // The sender lives as long as the server.
                if receiver.wait_for(|now| *now > index).await.is_err() {
                    std::future::pending::<()>().await;
                }
            })
        };
        // A search may be left without any table that its caller can read.
        if tables.is_empty() {
            return std::future::pending().await;
        }
        futures::future::select_all(tables.iter().map(wait_for)).await;
    }
}

/// Notifies waiters of every applied batch until the server stops.
pub(crate) async fn run(app: Arc<App>, cancel: CancellationToken) {
    let (mut epoch, mut after_gap) = (app.state().epoch(), false);
    let mut level = app.state().feature_level();
    while !cancel.is_cancelled() {
        let mut batches = app.raft.subscribe(CAPACITY);
        if std::mem::replace(&mut after_gap, true) {
            // The events of the missed batches are gone, and a stream must not go on as if it had them all.
            app.events.end();
        }
        app.events.begin_after(batches.start().index());
        if batches.start().epoch() != epoch {
            // A snapshot was restored, so data already sent on sessions may have been rolled back.
            epoch = batches.start().epoch();
            app.sessions.end_all();
        }
        app.tables.publish(batches.start());
        app.sessions.wake_all();
        loop {
            let batch = tokio::select! {
                () = cancel.cancelled() => return,
                batch = batches.next() => batch,
            };
            let Ok(batch) = batch else { break };
            app.tables.publish(&batch.state);
            app.events.keep(&batch);
            // The lower level has dropped some of what the agents reported, and a new session repeats it.
            if std::mem::replace(&mut level, batch.state.feature_level()) != level {
                app.sessions.end_all();
            }
            for (_, event) in &batch.events {
                match event {
                    Event::Alloc { alloc, desired_changed: true, .. } => app.sessions.wake(alloc.node_id),
                    Event::AllocRemoved(alloc) => app.sessions.wake(alloc.node_id),
                    Event::NodeRemoved(node) => app.sessions.wake(node.id),
                    Event::Node(node)
                        if node.holder.as_ref().map(|holder| holder.run) != app.sessions.run_of(node.id) =>
                    {
                        app.sessions.wake(node.id)
                    }
                    _ => {}
                }
            }
            nodes_with_new_grants(&batch).into_iter().for_each(|node| app.sessions.wake(node));
        }
        // Batches were missed, so resubscribe. Shutdown does not close the subscription and is checked separately.
        tokio::select! {
            () = cancel.cancelled() => return,
            () = tokio::time::sleep(Duration::from_millis(20)) => {}
        }
    }
}

/// The nodes for which a batch may have changed what they are told about their CSI volumes.
fn nodes_with_new_grants(batch: &raft::Batch) -> BTreeSet<NodeId> {
    let (state, mut nodes, mut shared) = (&batch.state, BTreeSet::new(), BTreeSet::new());
    for (_, event) in &batch.events {
        match event {
            Event::Volume { volume, .. } => {
                nodes.extend(state.claims_on(&volume.key()).map(|(alloc, _)| alloc.node_id))
            }
            Event::VolumeUse { volume, node } => {
                nodes.insert(*node);
                shared.insert(volume.key());
            }
            Event::Plugin { node, .. } => {
                nodes.insert(*node);
                shared.extend(state.volumes_attached_to(*node).cloned());
            }
            _ => {}
        }
    }
    nodes.extend(shared.iter().flat_map(|key| state.nodes_that_take_turns(key)));
    nodes
}
