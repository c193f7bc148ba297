//! `alloc exec`: execute a command in a task.

use crate::args::{ExecFlags, General, JobSelector};
use crate::command::shared::alloc_target::{Target, check_task, only_task};
use crate::command::shared::exec::{failed, open_session};
use crate::command::shared::usage_error;
use crate::console::{Console, Failure, client};
use crate::definition::Command;
use crate::flags;
use crate::http::path_segment;
use crate::session::{SessionOptions, terminal};

/// The command's name, for its help.
const NAME: &str = "alloc exec";
const TRY_SH: &str = "Hint: if the task has no bash, try sh.";

flags! {
    #[derive(Debug)]
    struct AllocExec {
        general: General,
        /// The task to run the command in
        task: Option<String> = value("task"),
        of: JobSelector,
        talk: ExecFlags,
        /// Allocation (or with -job the job), then the command with its arguments, flags included.
        words: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("exec", "Execute a command in a task", run)
        .usage("[options] <allocation> <command>")
        .example("-job web /bin/sh")
        .alias("exec")
        .runs_a_program()
}

async fn run(args: &AllocExec, console: Console) -> Result<u8, Failure> {
    let Some((named, command)) = args.words.split_first().filter(|(named, _)| !named.is_empty()) else {
        let what = if args.of.job { "A job ID is required" } else { "An allocation ID is required" };
        return Err(usage_error(NAME, what));
    };
    if command.is_empty() {
        return Err(usage_error(NAME, "A command is required"));
    }
    let options = SessionOptions::of(&args.talk, terminal::is_interactive()).map_err(Failure::new)?;
    let client = client(&args.general)?;
    let target = Target { named, of_job: args.of.job, group: args.of.group.as_deref() };
    let (client, alloc) = target.find(&client, false).await?;
    let task = match args.task.as_deref().filter(|task| !task.is_empty()) {
        Some(task) => {
            check_task(&alloc, task)?;
            task.to_owned()
        }
        None => only_task(&alloc)?,
    };
    let words = serde_json::to_string(command).map_err(|error| failed(&error.to_string()))?;
    let path = format!("/v1/client/allocation/{}/exec", path_segment(&alloc.id));
    let ended = open_session(&client, console, &path, &[("task", &task), ("command", &words)], options).await;
    if !matches!(command, [only] if only.ends_with("bash")) {
        return ended;
    }
    match ended {
        // Engines and shells give these statuses to a program that they cannot start.
        Ok(126 | 127) => {
            console.error(TRY_SH);
            ended
        }
        // The other drivers fail to open the session.
        Err(failure)
            if failure.message.contains("no such file") || failure.message.contains("not found in") =>
        {
            Err(Failure { message: format!("{}\n{TRY_SH}", failure.message), ..failure })
        }
        _ => ended,
    }
}
