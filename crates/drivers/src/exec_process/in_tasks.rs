//! Remembers in which task each of the agent's child processes runs, since `/proc` shows only the agent as its parent.

use std::sync::{Arc, OnceLock, Weak};

use parking_lot::Mutex;

static COMMANDS: Mutex<Vec<Weak<CommandInTask>>> = Mutex::new(Vec::new());

/// It is listed until it is dropped.
pub(super) struct CommandInTask {
    main_process: Option<i32>,
    /// Set when the spawn has ended, and `None` if that has failed.
    pub(super) pid: OnceLock<Option<i32>>,
}

impl CommandInTask {
    /// This comes before the spawn, because a command may act before the spawn returns.
    pub(super) fn list(main_process: Option<i32>) -> Arc<CommandInTask> {
        let command = Arc::new(CommandInTask { main_process, pid: OnceLock::new() });
        let mut all = COMMANDS.lock();
        all.retain(|listed| listed.strong_count() > 0);
        all.push(Arc::downgrade(&command));
        command
    }
}

/// The commands that run in the task with this main process, such as a script check. It blocks while one is spawned.
pub fn commands_in_task(main_process: i32) -> Vec<i32> {
    let all = Vec::from_iter(COMMANDS.lock().iter().filter_map(Weak::upgrade));
    let of_task = all.iter().filter(|command| command.main_process == Some(main_process));
    of_task.filter_map(|command| *command.pid.wait()).collect()
}
