//! `alloc logs`: stream the logs of a task.

use crate::args::{ByteTailFlags, General, JobSelector};
use crate::command::shared::alloc_target::{Target, only_task};
use crate::command::shared::tail::{BYTES_PER_LINE, TAIL_LINES, last_lines};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use futures::StreamExt;
use std::io::Write;

flags! {
    #[derive(Debug)]
    struct AllocLogs {
        general: General,
        /// Display standard error only
        stderr: bool,
        /// Display standard output only
        stdout: bool,
        /// Display full identifiers
        verbose: bool,
        /// The task name, as an alternative to the second argument
        task: Option<String> = value("task"),
        of: JobSelector,
        part: ByteTailFlags,
        /// Allocation (or with -job the job), then the task where there are several.
        targets: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("logs", "Stream the logs of a task", run)
        .usage("[options] <allocation> [<task>]")
        .example("-f -job web")
        .arity(Arity::at_least(1, "An allocation ID is required"))
        .arity(Arity::at_most(2, "This command takes one or two arguments"))
        .alias("logs")
}

async fn run(args: &AllocLogs, console: Console) -> Result<u8, Failure> {
    let part = args.part.part;
    if part.tail && part.n.is_some() && args.part.c.is_some() {
        return Err(Failure::new("Both -n and -c set"));
    }
    let client = client(&args.general)?;
    let target = Target { named: &args.targets[0], of_job: args.of.job, group: args.of.group.as_deref() };
    let (client, alloc) = target.find(&client, args.verbose).await?;
    let task = match args.targets.get(1).or(args.task.as_ref()) {
        Some(task) if !task.is_empty() => task.clone(),
        _ => only_task(&alloc)?,
    };
    let both = part.f && args.stdout == args.stderr;
    let reading = Reading { client: &client, console, id: &alloc.id, task: &task, both };
    if both {
        let (out, err) = (follow(&reading, Stream::Stdout, args), follow(&reading, Stream::Stderr, args));
        futures::future::try_join(out, err).await?;
        return Ok(0);
    }
    let stream = if args.stderr { Stream::Stderr } else { Stream::Stdout };
    follow(&reading, stream, args).await?;
    Ok(0)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stream {
    Stdout,
    Stderr,
}

impl Stream {
    fn name(self) -> &'static str {
        match self {
            Stream::Stdout => "stdout",
            Stream::Stderr => "stderr",
        }
    }
}

/// The task whose logs are read, and the console to print them to.
struct Reading<'a> {
    client: &'a ApiClient,
    console: Console,
    id: &'a str,
    task: &'a str,
    /// Both streams are read at the same time.
    both: bool,
}

impl Reading<'_> {
    /// Prints to standard output. The task's stderr goes to standard error only when both streams are read.
    fn print(&self, stream: Stream, bytes: &[u8]) {
        if self.both && stream == Stream::Stderr {
            // A failed write to standard error cannot be reported.
            let _unread = std::io::stderr().lock().write_all(bytes);
        } else {
            self.console.write(bytes);
        }
    }
}

async fn follow(reading: &Reading<'_>, stream: Stream, args: &AllocLogs) -> Result<(), Failure> {
    let failed =
        |e: &_| Failure::because(&format!("Failed to read {} file: error reading file", stream.name()), e);
    let (part, bytes) = (args.part.part, args.part.c);
    let lines = (part.tail && bytes.is_none()).then(|| part.n.unwrap_or(TAIL_LINES).max(0));
    let offset = match (part.tail, lines) {
        (false, _) => 0,
        (true, Some(lines)) => lines.saturating_mul(BYTES_PER_LINE),
        (true, None) => bytes.unwrap_or(0).max(0),
    };
    let offset = offset.to_string();
    let query = [
        ("task", reading.task),
        ("type", stream.name()),
        ("follow", if part.f { "true" } else { "false" }),
        ("origin", if part.tail { "end" } else { "start" }),
        ("offset", &offset),
    ];
    let path = format!("/v1/client/fs/logs/{}", path_segment(reading.id));
    let mut frames = reading.client.frames(&path, &query).await.map_err(|e| failed(&e))?;
    if let Some(lines) = lines {
        frames = last_lines(frames, lines, part.f).await;
    }
    while let Some(frame) = frames.next().await {
        reading.print(stream, &frame.map_err(|e| failed(&e))?.data);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;

    #[test]
    fn flags_end_at_the_first_argument() {
        let logs: AllocLogs = parsed("alloc logs -tail -n 2 -c=-3 -f abc -x");
        let part = logs.part.part;
        assert_eq!((part.n, logs.part.c, part.f), (Some(2), Some(-3), true));
        assert_eq!(logs.targets, ["abc", "-x"]);
    }
}
