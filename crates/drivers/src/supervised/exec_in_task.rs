//! Runs a command in the root directory, namespaces and cgroups of a running task.

use std::path::Path;

use supervisor::files;
use supervisor::launch::{BESIDE, as_variables, finds};
use supervisor::start::find_program;
use supervisor::wire::{Launch, RootSpec};

use crate::exec_process::{ExecProcess, ExecSpec};
use crate::{ExecCommand, TaskConfig};

/// Starts the command with the task's launch specification.
pub(super) fn run(
    exe: &Path,
    task: &TaskConfig,
    mut launch: Launch,
    exec: ExecCommand,
) -> Result<ExecProcess, String> {
    let (name, args) = exec.command.split_first().ok_or("no command")?;
    launch.command = name.clone();
    (launch.args, launch.fallback) = (args.to_vec(), None);
    let missing = |error: String| format!("failed to start command: {error}");
    let mut processes_of = None;
    let start = files::read_start(&task.dirs.control).ok().flatten();
    let main_process = start.and_then(|start| start.task).filter(|task| task.runs()).map(|task| task.pid);
    if let RootSpec::Own(own) = &launch.root {
        let pid = main_process.ok_or("the task has no process any more")?;
        finds(pid, &launch).map_err(missing)?;
        processes_of = own.own_pids.then_some(pid);
        launch.root = RootSpec::Shared { pid, capabilities: own.capabilities };
    } else {
        let program = find_program(&launch, &launch.work_dir).map_err(missing)?;
        // Check the path here: the launcher could report a missing file only as an exit status.
        #[expect(clippy::disallowed_methods, reason = "a task without isolation may look at any path itself")]
        if !program.exists() {
            return Err(missing(format!("fork/exec {}: no such file or directory", program.display())));
        }
        launch.command = program.display().to_string();
    }
    let env = as_variables(&launch).map_err(|error| missing(error.to_string()))?;
    let args = vec!["supervisor".to_owned(), BESIDE.to_owned()];
    crate::exec_process::spawn(ExecSpec {
        program: exe.to_owned(),
        args,
        env,
        main_process,
        processes_of,
        streams: exec.streams,
    })
}
