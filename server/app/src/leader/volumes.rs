//! Attaches and detaches CSI volumes.

use std::sync::Arc;
use std::time::Duration;

use controllers::volumes::{Errand, Place, Volumes};
use futures::FutureExt;
use model::csi::call::Answer;
use state::{AttachmentChange, Command, Operation, Outcome, Table};
use tokio::task::JoinSet;

use crate::App;

/// Batches buffered for the controller. If it falls further behind, it is rebuilt from the current state.
const CAPACITY: usize = 16_384;
/// How long to wait after a write that was not committed.
const WRITE_PAUSE: Duration = Duration::from_millis(100);
/// How long batches are collected after one that concerned no volume, because each wake-up takes processor time.
const IDLE_WINDOW: Duration = Duration::from_millis(4);

/// The places that a piece of work was for, and whether it succeeded.
type Finished = (Vec<Place>, bool);

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>, tenure: u64) {
    // Most clusters have no volume, and their writes should wake nothing.
    loop {
        let index = app.state().table_index(Table::Volumes);
        if app.state().csi_volumes("*", "").next().is_some() {
            break;
        }
        app.tables.beyond(&[Table::Volumes], index).await;
    }
    loop {
        follow(&app, tenure).await;
    }
}

/// Runs until the subscription has missed a batch.
async fn follow(app: &Arc<App>, tenure: u64) {
    let mut batches = app.raft.subscribe(CAPACITY);
    let mut volumes = Volumes::new(batches.start());
    let mut under_way: JoinSet<Finished> = JoinSet::new();
    loop {
        let work = volumes.take(&app.state(), app.now_ms());
        if !work.writes.is_empty() {
            under_way.spawn(write(app.clone(), tenure, work.writes).boxed());
        }
        for errand in work.errands {
            under_way.spawn(carry_out(app.clone(), tenure, errand).boxed());
        }
        let pause =
            volumes.next_due_ms().map(|due_ms| Duration::from_millis(due_ms.saturating_sub(app.now_ms())));
        tokio::select! {
            batch = batches.next() => {
                let Ok(batch) = batch else { return };
                batch.events.iter().for_each(|(_, event)| volumes.note(&batch.state, event));
                if under_way.is_empty() && volumes.is_idle() {
                    batches.pause(IDLE_WINDOW);
                }
            }
            Some(finished) = under_way.join_next() => {
                let Ok((places, succeeded)) = finished else { return };
                let state = app.state();
                places.into_iter().for_each(|place| volumes.finished(&state, place, succeeded, app.now_ms()));
            }
            () = tokio::time::sleep(pause.unwrap_or_default()), if pause.is_some() => {}
        }
    }
}

async fn write(app: Arc<App>, tenure: u64, changes: Vec<AttachmentChange>) -> Finished {
    let places = changes.iter().map(|change| (change.volume.clone(), change.node)).collect();
    let operation = Operation::ChangeAttachments { tenure, changes };
    let committed = app.propose(Command::Operate { operation }).await;
    let applied = committed.is_ok_and(|committed| !matches!(committed.outcome, Outcome::Refused(_)));
    if !applied {
        tokio::time::sleep(WRITE_PAUSE).await;
    }
    (places, applied)
}

async fn carry_out(app: Arc<App>, tenure: u64, errand: Errand) -> Finished {
    let answer: Answer = app.csi().run_errand(&errand).await;
    let mut succeeded = answer.is_ok();
    let trouble = answer.as_ref().err().map(ToString::to_string);
    if let Some(change) = errand.outcome(answer) {
        let (namespace, volume, node) = (&errand.volume.namespace, &errand.volume.id, errand.node);
        match trouble {
            Some(trouble) => tracing::warn!(namespace, volume, %node, trouble, "a volume waits"),
            None => tracing::info!(namespace, volume, %node, "a volume was {}", errand.kind.done()),
        }
        succeeded &= write(app, tenure, vec![change]).await.1;
    }
    (vec![errand.place()], succeeded)
}
