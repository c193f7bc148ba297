//! `alloc fs`: inspect the contents of an allocation directory.

use crate::args::{ByteTailFlags, General, JobSelector};
use crate::command::shared::alloc_target::Target;
use crate::command::shared::tail::{BYTES_PER_LINE, TAIL_LINES, Tail, last_lines};
use crate::command::shared::usage_error;
use crate::console::{Console, Failure, client};
use crate::definition::Command;
use crate::flags;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::view;
use crate::view::files::Entry;
use futures::StreamExt;

/// The command's name, for its help.
const NAME: &str = "alloc fs";

flags! {
    #[derive(Debug)]
    struct AllocFs {
        general: General,
        /// Machine friendly output: sizes in bytes
        machine: bool = named("H"),
        /// Display full identifiers
        verbose: bool,
        of: JobSelector,
        /// Display file information instead of the contents
        stat: bool,
        part: ByteTailFlags,
        /// Allocation (or with -job the job), then a path in its directory.
        targets: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("fs", "Inspect the contents of an allocation directory", run)
        .usage("[options] <allocation> [<path>]")
        .example("5c5b03ab alloc/logs")
        .alias("fs")
}

async fn run(args: &AllocFs, console: Console) -> Result<u8, Failure> {
    let Some(named) = args.targets.first().filter(|named| !named.is_empty()) else {
        let what = if args.of.job { "A job ID is required" } else { "An allocation ID is required" };
        return Err(usage_error(NAME, what));
    };
    if args.targets.len() > 2 {
        return Err(usage_error(NAME, "This command takes one or two arguments: <allocation> [<path>]"));
    }
    let path = args.targets.get(1).filter(|path| !path.is_empty()).map_or("/", String::as_str);
    let (part, bytes) = (args.part.part, args.part.c);
    if part.tail && part.n.is_some() && bytes.is_some() {
        return Err(Failure::new("Both -n and -c set"));
    }
    let client = client(&args.general)?;
    let target = Target { named, of_job: args.of.job, group: args.of.group.as_deref() };
    let (client, alloc) = target.find(&client, args.verbose).await?;
    let files = Files { client: &client, console, alloc: path_segment(&alloc.id), path };
    let entry: Entry = files.fetch("stat").await?;
    if args.stat {
        console.line(view::files::described(&entry, args.machine));
        return Ok(0);
    }
    if entry.is_dir {
        let entries: Vec<Entry> = files.fetch("ls").await?;
        console.line(view::files::listed(&entries, args.machine));
        return Ok(0);
    }
    let lines = (part.tail && bytes.is_none()).then(|| part.n.unwrap_or(TAIL_LINES).max(0));
    let back = match lines {
        Some(lines) => lines.saturating_mul(BYTES_PER_LINE),
        None => bytes.unwrap_or(0).max(0),
    };
    let back = back.min(entry.size);
    match (part.f, part.tail) {
        (false, false) => files.print("cat", &[], None).await?,
        (false, true) => {
            let offset = (entry.size - back).to_string();
            files.print("readat", &[("offset", &offset)], lines).await?;
        }
        (true, false) => files.follow("start", 0, 0).await?,
        (true, true) => files.follow("end", back, lines.unwrap_or(0)).await?,
    }
    Ok(0)
}

/// The files of an allocation.
struct Files<'a> {
    client: &'a ApiClient,
    console: Console,
    /// The allocation ID, escaped for a URL.
    alloc: String,
    path: &'a str,
}

impl Files<'_> {
    async fn fetch<T: serde::de::DeserializeOwned>(&self, what: &str) -> Result<T, Failure> {
        let url = format!("/v1/client/fs/{what}/{}", self.alloc);
        let answer = self.client.get_typed::<T>(&url, &[("path", self.path)]).await;
        // Nomad prints the agent's error without a prefix.
        answer.map(|(answer, _)| answer).map_err(|error| Failure::new(error.to_string()))
    }

    /// Prints the response, or only its last `lines` lines.
    async fn print(&self, what: &str, query: &[(&str, &str)], lines: Option<i64>) -> Result<(), Failure> {
        let url = format!("/v1/client/fs/{what}/{}", self.alloc);
        let query: Vec<(&str, &str)> = [("path", self.path)].iter().chain(query).copied().collect();
        let chunks = self.client.stream(&url, &query).await.map_err(|e| read_error(&e))?;
        let mut chunks = std::pin::pin!(chunks);
        let mut tail = lines.map(Tail::of);
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.map_err(|e| read_error(&e))?;
            match &mut tail {
                Some(tail) => tail.push(&chunk),
                None => self.console.write(&chunk),
            }
        }
        if let Some(tail) = tail {
            self.console.write(&tail.into_bytes());
        }
        Ok(())
    }

    /// Streams the file from `offset` bytes relative to `origin` until the connection closes. Existing content is
    /// limited to the last `lines` lines; 0 means no limit.
    async fn follow(&self, origin: &str, offset: i64, lines: i64) -> Result<(), Failure> {
        let url = format!("/v1/client/fs/stream/{}", self.alloc);
        let offset = offset.to_string();
        let query = [("path", self.path), ("offset", &offset), ("origin", origin), ("follow", "true")];
        let mut frames = self.client.frames(&url, &query).await.map_err(|e| read_error(&e))?;
        if lines > 0 {
            frames = last_lines(frames, lines, true).await;
        }
        while let Some(frame) = frames.next().await {
            let frame = frame.map_err(|e| read_error(&e))?;
            self.console.write(&frame.data);
            if !frame.event.is_empty() {
                self.console.error(format!("{}: {:?}", crate::args::PROGRAM, frame.event));
            }
        }
        Ok(())
    }
}

fn read_error(error: &HttpError) -> Failure {
    Failure::because("Failed to read file", error)
}
