//! `job logs`: display the logs of all tasks of a job.

use crate::args::{General, TailFlags};
use crate::command::shared::alloc_target::{fetch_alloc, tasks};
use crate::command::shared::tail::{BYTES_PER_LINE, TAIL_LINES, last_lines};
use crate::console::{Console, Failure, Stream, client};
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
/// Each followed stream holds a connection, and by default an agent allows 100 from one address.
const FOLLOWED_TWICE_MAX: usize = 40;

flags! {
    #[derive(Debug)]
    struct JobLogs {
        general: General,
        /// Display only standard output
        stdout: bool,
        /// Display only standard error, on standard output. Without it, each stream goes to the command's own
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
        let hint = if only_launches {
            ": name one of its runs, which `job status` lists"
        } else if args.task.is_some() || args.group.is_some() {
            " under that -task or -group: leave the flag out to see the names"
        } else {
            ""
        };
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
    let streams = streams(args, sources.len(), console);
    let reading = sources
        .iter()
        .flat_map(|source| streams.iter().map(|stream| source.read(&client, console, args, *stream)));
    let mut done: Vec<Result<(), Failure>> = match args.part.f {
        true => futures::future::join_all(reading).await,
        false => futures::stream::iter(reading).then(|one| one).collect().await,
    };
    // An unreachable node does not prevent reading the others.
    done.dedup();
    let mut exit = 0;
    for failure in done.into_iter().filter_map(Result::err) {
        console.error(&failure.message);
        exit = failure.exit;
    }
    Ok(exit)
}

fn streams(args: &JobLogs, tasks: usize, console: Console) -> &'static [Stream] {
    match (args.stdout, args.stderr) {
        (true, false) => &[Stream::Out],
        (false, true) => &[Stream::Err],
        (false, false) if args.part.f && tasks > FOLLOWED_TWICE_MAX => {
            console.error(format!(
                "With more than {FOLLOWED_TWICE_MAX} tasks, only standard output is followed; see -stderr"
            ));
            &[Stream::Out]
        }
        _ => &[Stream::Out, Stream::Err],
    }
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
    // An allocation is also pending while its task waits for a restart. One that has ended cannot be followed.
    allocs.retain(|alloc| match alloc.client_status.known() {
        Some(ClientStatus::Pending) => alloc.task_states.iter().flatten().any(|(_, task)| has_started(task)),
        Some(ClientStatus::Running) => true,
        _ => !args.part.f,
    });
    allocs.order_by(|a, b| (a.create_index, &a.name).cmp(&(b.create_index, &b.name)));
    let mut sources = Vec::new();
    for stub in &allocs {
        let alloc = fetch_alloc(client, &stub.id).await?;
        let wanted = |task: &&str| args.task.as_deref().is_none_or(|wanted| wanted == *task);
        let has_logs = |task: &&str| {
            stub.client_status != ClientStatus::Pending
                || stub.task_states.as_ref().and_then(|all| all.get(*task)).is_some_and(has_started)
        };
        for task in tasks(&alloc).into_iter().filter(wanted).filter(has_logs) {
            let prefix = format!("[{} {task}] ", output::id(&alloc.id, args.verbose));
            sources.push(Source { alloc: alloc.id.clone(), task: task.to_owned(), prefix });
        }
    }
    Ok(sources)
}

fn has_started(task: &api::allocations::TaskState) -> bool {
    task.started_at.is_some()
}

impl Source {
    async fn read(
        &self,
        client: &ApiClient,
        console: Console,
        args: &JobLogs,
        stream: Stream,
    ) -> Result<(), Failure> {
        let failed = |e: &HttpError| {
            let id = output::id(&self.alloc, args.verbose);
            Failure::because(&format!("Error reading logs of task {:?} in allocation {id:?}", self.task), e)
        };
        let lines = args.part.n.unwrap_or(TAIL_LINES).max(0);
        let offset = if args.part.tail { lines.saturating_mul(BYTES_PER_LINE) } else { 0 }.to_string();
        let query = [
            ("task", self.task.as_str()),
            ("type", stream.name()),
            ("follow", if args.part.f { "true" } else { "false" }),
            ("origin", if args.part.tail { "end" } else { "start" }),
            ("offset", &offset),
        ];
        let path = format!("/v1/client/fs/logs/{}", path_segment(&self.alloc));
        let mut frames = client.frames(&path, &query).await.map_err(|e| failed(&e))?;
        if args.part.tail {
            frames = last_lines(frames, lines, args.part.f).await;
        }
        let is_apart = stream == Stream::Err && args.stdout == args.stderr;
        let write =
            |bytes: &[u8]| if is_apart { console.pass_on(Stream::Err, bytes) } else { console.write(bytes) };
        let mut text = Prefixed::new(&self.prefix);
        while let Some(frame) = frames.next().await {
            write(&text.push(&frame.map_err(|e| failed(&e))?.data));
        }
        write(&text.end());
        Ok(())
    }
}
