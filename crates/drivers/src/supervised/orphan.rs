//! Kills tasks that have lost their supervisor, and supervisors whose allocation is gone.

use std::path::Path;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use supervisor::files::{self, StartRecord};
use supervisor::process;
use workdir::AllocDir;

use super::handle::{SupervisedTask, settle};
use crate::{TaskConfig, TaskHandle};

/// Killing is repeated because processes may fork during the search.
const ROUNDS_MAX: u32 = 50;

/// Kills the processes in a dead supervisor's session and cgroups.
pub(super) fn end_remains(start: &StartRecord) {
    end_session(start);
    start.groups.end();
}

/// Kills the remaining processes of a supervisor's session.
///
/// The session id is the supervisor's pid, which the kernel does not reuse while the session has members. A live
/// process with that pid and a different start time therefore means that the session is not ours.
fn end_session(start: &StartRecord) {
    if start.rebooted().unwrap_or(false) {
        return;
    }
    let leader = start.supervisor;
    if process::stat(leader.pid).is_ok_and(|stat| stat.start_ticks != leader.start_ticks) {
        return;
    }
    for _ in 0..ROUNDS_MAX {
        let members = process::find(|stat| {
            stat.session == leader.pid && !stat.zombie && stat.start_ticks >= leader.start_ticks
        });
        if members.is_empty() {
            return;
        }
        for member in members.into_iter().filter(|member| *member != leader && member.runs()) {
            let _ = kill(Pid::from_raw(member.pid), Signal::SIGKILL);
        }
    }
}

/// Stops all supervised tasks of an allocation and waits for them.
pub async fn end_all(alloc: &AllocDir) {
    for dirs in alloc.tasks() {
        let control_dir = dirs.control.clone();
        if !files::held(&control_dir).unwrap_or(false) {
            // In a copy of the directory, the record names a supervisor that lives and belongs to the first agent.
            if let Some(start) = vanished(&control_dir).filter(|start| !start.supervisor.runs()) {
                end_remains(&start);
            }
            continue;
        }
        let Some(start) = settle(&control_dir, 0).await else {
            continue;
        };
        let task = TaskConfig { label: control_dir.display().to_string(), dirs, ..TaskConfig::default() };
        let handle = SupervisedTask::attach(&task, start);
        let _ = handle.stop(Some(0), 0).await;
        handle.wait().await;
        handle.acknowledge().await;
    }
}

/// The start record of a task whose supervisor died without an exit record.
fn vanished(control_dir: &Path) -> Option<StartRecord> {
    let start = files::read_start(control_dir).ok().flatten()?;
    let exit = files::read_exit(control_dir).ok().flatten();
    exit.is_none_or(|exit| exit.generation < start.generation).then_some(start)
}
