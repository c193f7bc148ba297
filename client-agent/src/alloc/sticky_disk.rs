//! `ephemeral_disk` with `sticky` or `migrate`: an allocation inherits its predecessor's data.
//!
//! On the same node, `alloc/data` and each task's `local` are renamed. `disk_migration.rs` fetches them from another node.

use std::io;

use model::{AllocId, Allocation};
use workdir::{AllocDir, Dir, valid_task_name};

use super::context::AllocContext;

/// In an allocation's control directory, this says that it has got the disk from another node.
const FETCHED: &str = ".fetched";

/// True for an allocation that takes over the disk of the one before it.
pub(super) fn inherits(alloc: &Allocation) -> bool {
    !alloc.previous_allocation.is_nil() && alloc.has_lasting_disk()
}

/// Takes over the data of the allocations in `line`. One that never started may or may not have got it, so each is
/// asked, and the newest data wins. Returns the predecessor that may have the data and is not on this node.
pub(super) fn inherit_here(
    context: &AllocContext,
    alloc: &Allocation,
    line: &[AllocId],
) -> Result<Option<AllocId>, String> {
    let (root, mut elsewhere) = (AllocDir::of(&context.alloc_dir, alloc.id), None);
    for id in line {
        let before = Some(AllocDir::of(&context.alloc_dir, *id)).filter(AllocDir::is_own);
        let has_fetched = before.as_ref().is_some_and(has_fetched);
        let before = before.and_then(|before| before.open_fixed("").ok());
        elsewhere = before.is_none().then_some(*id);
        before.map_or(Ok(()), |before| take_over_from(&before, alloc, &root))?;
        if has_fetched || context.registry.has_begun(*id) {
            break;
        }
    }
    Ok(elsewhere)
}

/// Spares the allocation's successors on this node the way to the other one, which may be gone by then.
pub(super) fn note_fetched(root: &AllocDir) {
    // Without the note they only ask that node again.
    let _ = root.open_control().and_then(|control| control.keep_dir(FETCHED, 0o700));
}

fn has_fetched(root: &AllocDir) -> bool {
    root.open_control().and_then(|control| control.dir(FETCHED)).is_ok()
}

/// True if anything has reached the directories that are handed on.
pub(super) fn has_data(root: &AllocDir, alloc: &Allocation) -> bool {
    let locals =
        alloc.group().into_iter().flat_map(|group| &group.tasks).map(|task| format!("{}/local", task.name));
    let mut dirs = locals.chain(["alloc/data".to_owned()]).filter_map(|path| root.open_fixed(path).ok());
    dirs.any(|dir| dir.names().is_ok_and(|mut names| names.next().is_some()))
}

/// Moves the data of a terminal allocation, if it has any.
pub(super) fn take_over_from(before: &Dir, alloc: &Allocation, root: &AllocDir) -> Result<(), String> {
    let tasks =
        Vec::from_iter(alloc.group().iter().flat_map(|group| &group.tasks).map(|task| task.name.clone()));
    take_over(before, root, &tasks).map_err(|error| format!("cannot take over the disk: {error}"))
}

fn take_over(before: &Dir, root: &AllocDir, tasks: &[String]) -> io::Result<()> {
    root.make()?;
    hand_on(before, "alloc", "data", || root.open_fixed("alloc"))?;
    let mut tasks = tasks.iter().filter(|task| valid_task_name(task));
    tasks.try_for_each(|task| hand_on(before, task, "local", || root.task(task).make_plain()))
}

/// Moves the directory `parent/name` to the place of an empty one, and leaves an empty one behind for readers of the
/// old allocation. Anything else that a task has left under this name is not handed on.
fn hand_on(before: &Dir, parent: &str, name: &str, to: impl FnOnce() -> io::Result<Dir>) -> io::Result<()> {
    let Some(from) = before.dir(parent).ok().filter(|from| from.dir(name).is_ok()) else { return Ok(()) };
    match from.rename(name, &to()?, name) {
        // The new allocation has already written newer data.
        Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(()),
        moved => moved.and_then(|()| from.keep_dir(name, 0o755)).map(drop),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn data_moves_and_newer_data_stays() {
        let dir = tempfile::tempdir().unwrap();
        let [before, after] = ["1", "2"].map(|name| AllocDir::at(dir.path().join(name)));
        before.make().unwrap();
        before.task("t").make_plain().unwrap();
        let hand_on = || take_over(&before.open_fixed("").unwrap(), &after, &["t".to_owned()]).unwrap();
        let read = |path: &str| fs::read_to_string(after.path().join(path)).unwrap();
        fs::write(before.path().join("alloc/data/a"), "old").unwrap();
        fs::write(before.path().join("t/local/b"), "own").unwrap();
        hand_on();
        assert_eq!([read("alloc/data/a"), read("t/local/b")], ["old", "own"]);
        fs::write(before.path().join("alloc/data/a"), "later").unwrap();
        hand_on();
        assert_eq!(read("alloc/data/a"), "old");
    }
}
