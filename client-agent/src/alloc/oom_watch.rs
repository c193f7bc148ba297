//! Adds an event when the kernel kills a process of a task that lives on.

use std::sync::Arc;
use std::time::Duration;

use super::command::AllocCommand;
use super::context::AllocContext;
use crate::clock::now_ns;
use crate::task::oom;

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Time for a task that the kill has ended to say so itself.
const EXIT_GRACE: Duration = Duration::from_secs(1);

/// The tasks' cgroups are read only after the machine's count has changed, so an idle node reads one file.
pub(crate) async fn watch(context: Arc<AllocContext>) {
    let mut known = None;
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let now = oom::kills_of_machine();
        if std::mem::replace(&mut known, now) == now && now.is_some() {
            continue;
        }
        tokio::time::sleep(EXIT_GRACE).await;
        for (id, task, kills) in context.tasks.tallies.take_oom_kills(now) {
            let Some(listing) = context.registry.get(id) else { continue };
            log_alloc!(warn, listing.alloc.borrow().clone(), task, kills, "OOM kill in a running task");
            // The send fails only if the allocation is being removed.
            let _ = listing
                .commands
                .send(AllocCommand::NoteTask { task, event: oom::killed(now_ns(), kills) })
                .await;
        }
    }
}
