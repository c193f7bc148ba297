//! `job action`: run an action defined in the job file.

use crate::args::{ExecFlags, General};
use crate::command::shared::alloc_target::{Target, check_task, only_task};
use crate::command::shared::exec::open_session;
use crate::command::shared::usage_error;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use crate::session::{SessionOptions, terminal};

/// The command's name, for its help.
const NAME: &str = "job action";

flags! {
    #[derive(Debug)]
    struct JobAction {
        general: General,
        /// The job that defines the action
        job: Option<String> = value("job"),
        /// The group of the task; needed without -alloc
        group: Option<String> = value("group"),
        /// The task; needed without -alloc
        task: Option<String> = value("task"),
        /// The allocation to use. Default: any allocation of the group
        alloc: Option<String> = value("allocation"),
        talk: ExecFlags,
        action: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("action", "Run an action defined in the job file", run)
        .usage("[options] <action>")
        .example("-job=web -group=api -task=server clear-cache")
        .arity(Arity::one("<action>"))
        .alias("action")
        .completes(Completion::Nothing)
}

async fn run(args: &JobAction, console: Console) -> Result<u8, Failure> {
    let given = |flag: &Option<String>| flag.clone().filter(|text| !text.is_empty());
    let Some(job) = given(&args.job) else {
        return Err(usage_error(NAME, "A job ID is required"));
    };
    let (group, task, alloc) = (given(&args.group), given(&args.task), given(&args.alloc));
    if alloc.is_none() && (group.is_none() || task.is_none()) {
        return Err(usage_error(
            NAME,
            "A group name and a task name are required if no allocation is specified",
        ));
    }
    let options = SessionOptions::of(&args.talk, terminal::is_interactive()).map_err(Failure::new)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &job).await?;
    let client = client.in_namespace(&stub.namespace);
    let target = match &alloc {
        Some(alloc) => Target { named: alloc, of_job: false, group: None },
        None => Target { named: &stub.id, of_job: true, group: group.as_deref() },
    };
    let (client, alloc) = target.find(&client, false).await?;
    let task = match task {
        Some(task) => {
            check_task(&alloc, &task)?;
            task
        }
        None => only_task(&alloc)?,
    };
    let path = format!("/v1/job/{}/action", path_segment(&stub.id));
    let query = [
        ("action", args.action.as_str()),
        ("allocID", &alloc.id),
        ("group", &alloc.task_group),
        ("task", &task),
    ];
    open_session(&client, console, &path, &query, options).await
}
