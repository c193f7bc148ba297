//! `job status`: display status information about a job.

use crate::args::{Format, General};
use crate::command::shared::{Raw, hint, multiregion, now_ns, print_typed, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::{ApiClient, Query, Whole, path_segment};
use crate::{find, output, reasons, view};
use api::deployments::Deployment;
use api::evaluations::Evaluation;
use api::explain::JobExplanation;
use api::job::Job;
use api::jobs::{JobStub, JobSummary};
use serde_json::{Value, json};
use sorting::SliceOrder;

flags! {
    #[derive(Debug)]
    struct JobStatus {
        general: General,
        /// Display short output: no allocations and no summary
        short: bool,
        /// Display the evaluations of the job
        evals: bool,
        /// Include allocations of earlier jobs with the same ID
        all_allocs: bool,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix; without one, jobs are listed.
        job: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display status information about a job", run)
        .usage("[options] [<job>]")
        .note("Without a job, the command lists all jobs.")
        .example("web")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <job>").help_of("status"))
        .hint(ui_hint)
}

async fn run(args: &JobStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let Some(prefix) = &args.job else {
        return list(&client, console, raw.as_ref()).await;
    };
    let stub = find::job(&client, prefix).await?;
    if let Some(raw) = &raw {
        return print_typed(
            console,
            raw,
            &[details_json(&client, &stub, args.all_allocs).await?],
            "[]command.JobJson",
        );
    }
    print_one(&client, console, &stub, args).await
}

/// Prints a job that the `status` command has already found.
pub(crate) async fn print_found(
    client: &ApiClient,
    console: Console,
    stub: &JobStub,
    general: &General,
    verbose: bool,
    raw: Option<&Raw>,
) -> Result<u8, Failure> {
    if let Some(raw) = raw {
        return print_typed(console, raw, &[details_json(client, stub, false).await?], "[]command.JobJson");
    }
    let args = JobStatus {
        general: general.clone(),
        short: false,
        evals: false,
        all_allocs: false,
        verbose,
        format: Format::default(),
        job: Some(stub.id.clone()),
    };
    print_one(client, console, stub, &args).await
}

pub(crate) async fn list(client: &ApiClient, console: Console, raw: Option<&Raw>) -> Result<u8, Failure> {
    let (jobs, _) = client
        .get_typed::<Vec<JobStub>>("/v1/jobs", &[])
        .await
        .map_err(|e| Failure::because("Error querying jobs", &e))?;
    if let Some(raw) = raw {
        let mut all = Vec::with_capacity(jobs.len());
        for job in &jobs {
            all.push(details_json(client, job, false).await?);
        }
        return print_typed(console, raw, &all, "[]command.JobJson");
    }
    if jobs.is_empty() {
        console.line("No running jobs");
    } else {
        console.line(view::job::list(&jobs, client.connection().namespace == "*"));
    }
    Ok(0)
}

async fn print_one(
    client: &ApiClient,
    console: Console,
    stub: &JobStub,
    args: &JobStatus,
) -> Result<u8, Failure> {
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let (mut job, _) =
        client.get_typed::<Job>(&path, &[]).await.map_err(|e| Failure::because("Error querying job", &e))?;
    if job.dispatched {
        // A dispatched job keeps its `parameterized` block but cannot be dispatched again.
        job.parameterized_job = None;
    }
    console.line(view::job::block(&job, now_ns()));
    if args.short {
        return Ok(0);
    }
    let explanation = get_optional::<JobExplanation>(&client, &format!("{path}/explain"), "job").await?;
    let attention = explanation.as_ref().and_then(|explanation| explanation.attention.as_ref());
    if let Some(attention) = attention.filter(|attention| attention.since.is_some()) {
        console.line(format!("\n{}", view::attention::paragraph(attention)));
    }
    if let Some(troubles) = explanation.as_ref().and_then(view::hosts::troubles) {
        console.line(format!("\n{troubles}"));
    }
    if job.periodic.is_some() || job.parameterized_job.is_some() {
        let word = if job.parameterized_job.is_some() { "dispatch" } else { "periodic" };
        let prefix = format!("{}/{word}-", stub.id);
        let children = match client.get_typed::<Vec<JobStub>>("/v1/jobs", &[("prefix", &prefix)]).await {
            Ok((children, _)) => Some(children),
            Err(error) if error.is_forbidden() => None,
            Err(error) => return Err(Failure::because("Error querying child jobs", &error)),
        };
        let summary = get_optional::<JobSummary>(&client, &format!("{path}/summary"), "job summary").await?;
        console
            .line(format!("\n{}", view::job::sections(console, &job, summary.as_ref(), children.as_deref())));
        return Ok(0);
    }
    if view::job::may_wait(&job) {
        let waits: Vec<_> =
            explanation.iter().flat_map(|job| &job.waits).map(|wait| output::visible(wait)).collect();
        if !waits.is_empty() {
            console.line(format!("\n{}\n{}", console.heading("Waiting"), waits.join("\n")));
        }
    }
    let mut details = view::job::Details {
        summary: get_optional::<JobSummary>(&client, &format!("{path}/summary"), "job summary").await?,
        allocs: get_typed(
            &client,
            &format!("{path}/allocations"),
            &[("all", flag(args.all_allocs))],
            "job allocations",
        )
        .await?,
        evals: get_typed(&client, &format!("{path}/evaluations"), &[], "job evaluations").await?,
        deployment: get_typed::<Option<Deployment>>(
            &client,
            &format!("{path}/deployment"),
            &[],
            "latest deployment",
        )
        .await?,
        regions: Vec::new(),
    };
    if let Some(deployment) = &details.deployment {
        details.regions = multiregion::deployments(&client, deployment).await;
    }
    reasons::name_missing_drivers(&client, &stub.id, &mut details.evals).await;
    let depth = view::job::Depth { evals: args.evals, verbose: args.verbose, now_ns: now_ns() };
    console.line(format!("\n{}", view::job::details(console, &job, &details, depth)));
    Ok(0)
}

/// Fetches a job's details in the shape of Nomad's `-json` output.
async fn details_json(client: &ApiClient, stub: &JobStub, all_allocs: bool) -> Result<Value, Failure> {
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let all: Query<'_> = &[("all", flag(all_allocs))];
    let mut evaluations: Vec<Whole<Evaluation>> =
        get_typed(&client, &format!("{path}/evaluations"), &[], "job evaluations").await?;
    // Sort newest first, as in the table. The API sorts by ID.
    evaluations.order_by_key(|eval| std::cmp::Reverse(eval.create_index));
    Ok(json!({
        "Summary": value(&client, &format!("{path}/summary"), &[], "job summary").await?,
        "Allocations": value(&client, &format!("{path}/allocations"), all, "job allocations").await?,
        "LatestDeployment": value(&client, &format!("{path}/deployment"), &[], "latest deployment").await?,
        "Evaluations": evaluations,
    }))
}

fn flag(on: bool) -> &'static str {
    if on { "true" } else { "false" }
}

async fn value(client: &ApiClient, path: &str, query: Query<'_>, what: &str) -> Result<Value, Failure> {
    let answer = client.get::<Value>(path, query).await;
    answer.map(|(value, _)| value).map_err(|e| Failure::because(&format!("Error querying {what}"), &e))
}

async fn get_typed<T: serde::de::DeserializeOwned>(
    client: &ApiClient,
    path: &str,
    query: Query<'_>,
    what: &str,
) -> Result<T, Failure> {
    let answer = client.get_typed::<T>(path, query).await;
    answer.map(|(shape, _)| shape).map_err(|e| Failure::because(&format!("Error querying {what}"), &e))
}

async fn get_optional<T: serde::de::DeserializeOwned>(
    client: &ApiClient,
    path: &str,
    what: &str,
) -> Result<Option<T>, Failure> {
    match client.get_typed::<T>(path, &[]).await {
        Ok((shape, _)) => Ok(Some(shape)),
        Err(error) if error.is_not_found() => Ok(None),
        Err(error) => Err(Failure::because(&format!("Error querying {what}"), &error)),
    }
}

async fn ui_hint(args: &JobStatus, client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    match &args.job {
        None => hint::link("View and manage Nomad jobs", "/jobs"),
        Some(prefix) => {
            let job = find::job(client, prefix).await.ok()?;
            hint::link("View job details and metrics", hint::job_path(&job.id, &job.namespace))
        }
    }
}
