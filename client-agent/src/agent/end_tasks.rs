//! Stops the tasks that a stopped agent has left running, for when the node itself is being removed.

use std::path::Path;

use drivers::docker::{Docker, EndNodeError};
use drivers::supervised;
use workdir::AllocDir;

use super::StartError;
use super::lock::take_lock;
use crate::alloc::guard;
use crate::node::identity;
use crate::node::listeners::holders::has_isolated_task;
use crate::options::DockerSettings;

#[derive(Debug, thiserror::Error)]
pub enum EndTasksError {
    /// The node's directories cannot be used, or an agent uses them.
    #[error(transparent)]
    State(#[from] StartError),
    /// Docker or Podman failed to stop the containers.
    #[error("cannot end the node's containers: {0}")]
    Containers(EndNodeError),
    /// It holds the error of each engine that is off, because the container may belong to any of them.
    #[error("a container of the node still runs, and its engine is off: {}", listed(.0))]
    Stranded(Vec<EndNodeError>),
}

fn listed(errors: &[EndNodeError]) -> String {
    Vec::from_iter(errors.iter().map(ToString::to_string)).join("; ")
}

/// Stops the tasks of the node in `state_dir` and unmounts their file systems. Directories and state stay, so the next
/// agent restarts the tasks if the servers still want them.
#[expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]
pub async fn end_tasks(
    state_dir: &Path,
    alloc_dir: &Path,
    engines: impl IntoIterator<Item = DockerSettings>,
) -> Result<(), EndTasksError> {
    let (ids, roots): (Vec<_>, Vec<_>) = AllocDir::all(alloc_dir).into_iter().unzip();
    // A damaged id is a reason to end the tasks, whose directories name them too.
    let node = identity::stored_id(state_dir).unwrap_or_default();
    if node.is_none() && ids.is_empty() {
        return Ok(());
    }
    let _lock = if state_dir.exists() { Some(take_lock(state_dir).await?) } else { None };
    let node = node.unwrap_or_default();
    for root in &roots {
        supervised::end_all(root).await;
    }
    let mut off = Vec::new();
    for engine in engines.into_iter().filter(|engine| engine.enabled) {
        match Docker::new(engine, state_dir, node, 0).end_node(&ids).await {
            Err(error @ EndNodeError::EngineIsOff { .. }) => off.push(error),
            ended => ended.map_err(EndTasksError::Containers)?,
        }
    }
    if !off.is_empty() && has_isolated_task(&roots) {
        return Err(EndTasksError::Stranded(off));
    }
    if let Ok(state_dir) = state_dir.canonicalize() {
        guard::remove(&state_dir).await;
    }
    let failed = |source| StartError::Directory { path: alloc_dir.to_owned(), source };
    Ok(unmount_all(alloc_dir).map_err(failed)?)
}

/// Unmounts the file systems in all allocation directories. No task may be running. After a failure
/// it goes on with the other allocations, and returns the first error.
pub(super) fn unmount_all(alloc_dir: &Path) -> std::io::Result<()> {
    let results: Vec<_> = AllocDir::all(alloc_dir).iter().map(|(_, root)| root.unmount()).collect();
    results.into_iter().collect()
}
