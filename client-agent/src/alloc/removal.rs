//! Removes an allocation's directory, and goes on trying while a mount or a file keeps it there.

use std::time::Duration;

use model::AllocId;
use workdir::AllocDir;

use super::context::AllocContext;

const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Returns the result of the first attempt. Nothing may run in the directory any more.
pub(super) async fn remove_directory(context: &AllocContext, id: AllocId) -> Result<(), String> {
    if let Some(shipper) = &context.shipper {
        shipper.remove(id);
    }
    let (root, sockets) = (AllocDir::of(&context.alloc_dir, id), context.tasks.inputs.csi.dirs.clone());
    let remove = move || sockets.remove_socket_dirs(id).and(root.remove()).map_err(|error| error.to_string());
    let attempt = move || runtime::task::spawn_blocking(remove.clone());
    let Err(error) = attempt().await.unwrap_or_else(|error| Err(error.to_string())) else { return Ok(()) };
    tracing::warn!(alloc = %id, error, "cannot remove all of the allocation directory; trying again");
    runtime::task::spawn(context.tasks.cancel.clone().run_until_cancelled_owned(async move {
        let mut pauses = runtime::Backoff::new(PAUSE_MIN, PAUSE_MAX);
        loop {
            tokio::time::sleep(pauses.next_delay()).await;
            if let Ok(Ok(())) = attempt().await {
                return tracing::info!(alloc = %id, "the rest of the allocation directory is removed");
            }
        }
    }));
    Err(error)
}

/// Keeps the data and the logs of an allocation that this agent knows nothing of, and removes the rest.
pub(super) async fn set_aside(context: &AllocContext, id: AllocId) {
    let root = AllocDir::of(&context.alloc_dir, id);
    if root.is_own() {
        match runtime::blocking::in_place(|| root.set_aside()) {
            Ok(path) => {
                tracing::warn!(alloc = %id, path = %path.display(), "the allocation's files are set aside")
            }
            Err(error) => {
                return tracing::warn!(alloc = %id, %error, "cannot set the allocation's files aside");
            }
        }
    }
    // What stays is logged, and removed later.
    let _ = remove_directory(context, id).await;
}
