//! `job logs`: display the logs of all tasks of a job.

use crate::args::{General, TailFlags};
use crate::command::shared::alloc_target::{fetch_alloc, tasks};
use crate::command::shared::tail::{BYTES_PER_LINE, TAIL_LINES, last_lines};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output::{self, Prefixed};
use api::allocations::AllocStub;
use futures::StreamExt;
use model::ClientStatus;
use sorting::SliceOrder;

/// Maximum number of tasks to read.
const TASKS_MAX: usize = 256;

flags! {
    #[derive(Debug)]
    struct JobLogs {
        general: General,
        /// Display standard error instead of standard output
        stderr: bool,
        /// Display only the logs of this group
        group: Option<String> = value("group"),
        /// Display only the logs of this task
        task: Option<String> = value("task"),
        part: TailFlags,
        /// Display full identifiers
        verbose: bool,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("logs", "Display the logs of all tasks of a job", run)
        .usage("[options] <job>")
        .example("-f -tail -n=20 web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobLogs, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let sources = sources(&client, &stub.id, args).await?;
    if sources.is_empty() {
        let only_launches = stub.periodic || stub.parameterized_job;
        let hint = if only_launches { ": name one of its runs, which `job status` lists" } else { "" };
        return Err(Failure::new(format!("No tasks of job {:?} have logs{hint}", stub.id)));
    }
    if sources.len() > TASKS_MAX {
        return Err(Failure::new(format!(
            "Job {:?} has {} tasks with logs, more than {TASKS_MAX}: choose some with -group or -task",
            stub.id,
            sources.len()
        )));
    }
    // With `-f` the tasks' lines interleave. Otherwise the tasks are printed in sequence.
    let reading = sources.iter().map(|source| source.read(&client, console, args));
    let done: Vec<Result<(), Failure>> = match args.part.f {
        true => futures::future::join_all(reading).await,
        false => futures::stream::iter(reading).then(|one| one).collect().await,
    };
    // An unreachable node does not prevent reading the others.
    let mut exit = 0;
    for failure in done.into_iter().filter_map(Result::err) {
        console.error(&failure.message);
        exit = failure.exit;
    }
    Ok(exit)
}

/// A task of an allocation.
struct Source {
    alloc: String,
    task: String,
    /// Printed before each line.
    prefix: String,
}

async fn sources(client: &ApiClient, job: &str, args: &JobLogs) -> Result<Vec<Source>, Failure> {
    let path = format!("/v1/job/{}/allocations", path_segment(job));
    let (mut allocs, _) = client
        .get_typed::<Vec<AllocStub>>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error fetching allocations", &e))?;
    let group = args.group.as_deref().unwrap_or_default();
    allocs.retain(|alloc| group.is_empty() || alloc.task_group == group);
    // Pending allocations have no logs, and only running ones can be followed.
    allocs.retain(|alloc| {
        alloc.client_status != ClientStatus::Pending
            && (!args.part.f || alloc.client_status == ClientStatus::Running)
    });
    allocs.order_by(|a, b| (a.create_index, &a.name).cmp(&(b.create_index, &b.name)));
    let mut sources = Vec::new();
    for stub in &allocs {
        let alloc = fetch_alloc(client, &stub.id).await?;
        let wanted = |task: &&str| args.task.as_deref().is_none_or(|wanted| wanted == *task);
        for task in tasks(&alloc).into_iter().filter(wanted) {
            let prefix = format!("[{} {task}] ", output::id(&alloc.id, args.verbose));
            sources.push(Source { alloc: alloc.id.clone(), task: task.to_owned(), prefix });
        }
    }
    Ok(sources)
}

impl Source {
    async fn read(&self, client: &ApiClient, console: Console, args: &JobLogs) -> Result<(), Failure> {
        let failed = |e: &HttpError| {
            let id = output::id(&self.alloc, args.verbose);
            Failure::because(&format!("Error reading logs of task {:?} in allocation {id:?}", self.task), e)
        };
        let lines = args.part.n.unwrap_or(TAIL_LINES).max(0);
        let offset = if args.part.tail { lines.saturating_mul(BYTES_PER_LINE) } else { 0 }.to_string();
        let query = [
            ("task", self.task.as_str()),
            ("type", if args.stderr { "stderr" } else { "stdout" }),
            ("follow", if args.part.f { "true" } else { "false" }),
            ("origin", if args.part.tail { "end" } else { "start" }),
            ("offset", &offset),
        ];
        let path = format!("/v1/client/fs/logs/{}", path_segment(&self.alloc));
        let mut frames = client.frames(&path, &query).await.map_err(|e| failed(&e))?;
        if args.part.tail {
            frames = last_lines(frames, lines, args.part.f).await;
        }
        let mut text = Prefixed::new(&self.prefix);
        while let Some(frame) = frames.next().await {
            console.write(&text.push(&frame.map_err(|e| failed(&e))?.data));
        }
        console.write(&text.end());
        Ok(())
    }
}
