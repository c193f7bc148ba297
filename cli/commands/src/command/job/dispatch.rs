//! `job dispatch`: dispatch an instance of a parameterized job.

use super::of_kind;
use crate::args::{General, Watch};
use crate::attach::{self, Refusal};
use crate::command::shared::{job_file, job_warnings};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{monitor, output};
use api::job::Job;
use api::job_actions::{DispatchRequest, DispatchResponse};
use model::wire::{Blob, Dict, Map};
use std::io::Read;

/// Maximum payload bytes to read. The servers enforce and report a much lower limit.
const READ_LIMIT: u64 = 1024 * 1024;

flags! {
    #[derive(Debug)]
    struct JobDispatch {
        general: General,
        watch: Watch,
        /// Print the output of the job's tasks, and exit with their status
        attach: bool,
        /// Wait until the job has ended, and exit with 2 unless all its work has succeeded in the end; with 1 if it is stopped or removed, or a job that it depends on has failed
        wait: bool,
        /// Metadata for the dispatched job. May be repeated
        meta: Vec<String> = value("key=value"),
        /// Prefix template for the ID of the dispatched job
        id_prefix_template: Option<String> = value("template"),
        /// Dispatch at most one job with this token
        idempotency_token: Option<String> = value("token"),
        /// Priority of the new job
        priority: Option<i32> = value("priority"),
        /// The job, and the file with the payload; `-` is standard input.
        arguments: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("dispatch", "Dispatch an instance of a parameterized job", run)
        .usage("[options] <parameterized job> [input source]")
        .example("-meta=month=May report")
        .arity(Arity::between(
            1,
            2,
            "This command takes one or two argument: <parameterized job> [input source]",
        ))
}

async fn run(args: &JobDispatch, console: Console) -> Result<u8, Failure> {
    if args.attach && args.watch.detach {
        return Err(Refusal::Detached.into());
    }
    if args.wait && (args.attach || args.watch.detach) {
        return Err(Failure::new("-wait cannot be used with -attach or -detach"));
    }
    let prefix = args.arguments.first().map_or("", String::as_str);
    let body = DispatchRequest {
        meta: meta(&args.meta)?,
        payload: Blob(args.arguments.get(1).map(|source| payload(source)).transpose()?.unwrap_or_default()),
        id_prefix_template: args.id_prefix_template.clone().unwrap_or_default(),
        priority: args.priority.unwrap_or(0).into(),
        ..DispatchRequest::default()
    };
    let client = client(&args.general)?;
    let stub = of_kind(&client, prefix, "parameterized", |job| job.parameterized_job).await?;
    if args.attach && stub.periodic {
        return Err(Refusal::Periodic.into());
    }
    if args.wait && stub.periodic {
        return Err(Failure::new("-wait cannot follow a periodic job, which never ends"));
    }
    let client = client.in_namespace(&stub.namespace);
    if args.wait {
        // A token that cannot read the parent could not follow the child either.
        let read = client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(&stub.id)), &[]).await;
        read.map_err(|e| Failure::because("-wait cannot follow the job, so nothing was dispatched", &e))?;
    }
    let token = args.idempotency_token.as_deref().filter(|token| !token.is_empty());
    let query: Vec<_> = token
        .map(|token| ("idempotency_token", token))
        .into_iter()
        .chain(args.attach.then_some(attach::CHECK_RIGHTS))
        .collect();
    let path = format!("/v1/job/{}/dispatch", path_segment(&stub.id));
    let (answer, _) = client
        .put::<_, DispatchResponse>(&path, &query, &body)
        .await
        .map_err(|e| Failure::because("Failed to dispatch job", &e))?;
    let DispatchResponse { eval_id: eval, dispatched_job_id: child, warnings, .. } = answer;
    let mut pairs = vec![("Dispatched Job ID", child.clone())];
    if !eval.is_empty() {
        pairs.push(("Evaluation ID", output::id(&eval, args.watch.verbose).to_owned()));
    }
    if args.attach {
        console.error(output::key_values(&pairs));
        return attach::follow(&client, console, &child, None, args.watch.verbose).await;
    }
    let place = queue_position(&client, &child).await;
    pairs.extend(place.map(|place| ("Queue Position", place.to_string())));
    console.line(output::key_values(&pairs));
    // Scripts read the pairs from standard output, and those tell of a queue already.
    job_warnings(&warnings).into_iter().filter(|_| place.is_none()).for_each(|text| console.error(text));
    let mut status = 0;
    if !args.watch.detach && !eval.is_empty() {
        console.line("");
        status = monitor::evaluation(&client, console, &eval, args.watch.verbose).await?;
    }
    if args.wait { attach::wait(&client, console, &child, args.watch.verbose).await } else { Ok(status) }
}

/// The child's place in its parent's queue. A token that may only dispatch does not learn it.
async fn queue_position(client: &ApiClient, child: &str) -> Option<u64> {
    let (job, _) = client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(child)), &[]).await.ok()?;
    job.queue_position
}

fn meta(given: &[String]) -> Result<Dict, Failure> {
    let pair = |text: &String| match text.split_once('=') {
        Some((key, value)) => Ok((key.to_owned(), value.to_owned())),
        None => Err(Failure::new(format!("Error parsing meta value: {text}"))),
    };
    given.iter().map(pair).collect::<Result<_, _>>().map(Map)
}

fn payload(source: &str) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let read = if source == "-" {
        std::io::stdin().lock().take(READ_LIMIT).read_to_end(&mut bytes).map_err(|e| e.to_string())
    } else {
        let open_error = |e: std::io::Error| format!("open {source}: {}", job_file::reason(&e));
        std::fs::File::open(source)
            .map_err(open_error)
            .and_then(|file| file.take(READ_LIMIT).read_to_end(&mut bytes).map_err(|e| e.to_string()))
    };
    read.map_err(|why| Failure::new(format!("Error reading input data: {why}")))?;
    Ok(bytes)
}
