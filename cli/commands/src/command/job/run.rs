//! `job run`: run a new job or update an existing one.

use crate::args::{General, Source};
use crate::attach::{self, Refusal};
use crate::command::shared::job_file::Strictness;
use crate::command::shared::{
    Raw, hint, job_client, job_file, job_warnings, multiregion, now_ns, parse_index, print_raw,
};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion, Hint};
use crate::flags;
use crate::http::{ApiClient, HttpError, Whole, path_segment};
use crate::{monitor, view};
use api::footprint::Footprint;
use api::job::Job;
use api::jobs::RegisterResponse;
use api::plan::PlanResponse;
use model::job::mistake::{Effect, Mistake};
use model::job::{IndexConflict, JobSubmission};
use model::{ErrorCode, JobType};
use serde_json::{Value, json};
use std::io::IsTerminal;

flags! {
    #[derive(Debug)]
    struct JobRun {
        general: General,
        /// Print the output of a batch job's tasks, and exit with their status
        attach: bool,
        /// Register the job only if its JobModifyIndex matches. With 0, the job must not exist yet
        check_index: Option<String> = value("index"),
        /// Return immediately instead of monitoring the evaluation and the deployment
        detach: bool,
        /// Priority of the evaluation, 1 to 100. Default: the job's priority
        eval_priority: Option<i32> = value("priority"),
        /// Make a new version that replaces all allocations, or runs a batch job again, even if the job is unchanged
        force: bool,
        source: Source,
        strictness: Strictness,
        /// Print the job as JSON instead of submitting it
        output: bool,
        /// Keep the counts of an existing job
        preserve_counts: bool,
        /// Keep the resources of an existing job
        preserve_resources: bool,
        /// Let failed soft-mandatory Sentinel policies only warn. Needs the capability sentinel-override
        policy_override: bool,
        /// Accepted for compatibility; has no effect
        _consul_token: Option<String> = value("token"),
        /// Accepted for compatibility; has no effect
        _consul_namespace: Option<String> = value("namespace"),
        /// Display full identifiers
        verbose: bool,
        /// Do not ask at a terminal about a task that cannot start, or about data or a host name that the job drops or shares. To drop data, add -accept
        yes: bool,
        /// Path of the job file; `-` is standard input.
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("run", "Run a new job or update an existing one", run)
        .usage("[options] <path>")
        .note(
            "The command follows the evaluation and the deployment until they end. Ctrl-C stops only the \
             command, not the job.",
        )
        .example("-var=release=1.5 web.nomad.hcl")
        .arity(Arity::one("<path>"))
        .alias("run")
        .completes(Completion::JobFiles)
        .hint(ui_hint)
}

async fn run(args: &JobRun, console: Console) -> Result<u8, Failure> {
    if args.source.json && !(args.source.var.is_empty() && args.source.var_file.is_empty()) {
        return Err(Failure::new("Invalid job options: cannot use variables with JSON files."));
    }
    args.strictness.check_names()?;
    let (job, submission, warnings) = job_file::read(&args.path, &args.source)?;
    if args.output {
        if submission.format == "hcl2" {
            return print_raw(console, &Raw::Json, &json!({ "Job": job }));
        }
        // A JSON job file may omit keys that consumers of the output expect.
        let job: Job = api::json::from_value(&job)
            .map_err(|e| Failure::new(format!("Error getting job struct: {e}")))?;
        return print_raw(console, &Raw::Json, &json!({ "Job": job }));
    }
    if args.attach {
        check_attach(args, &job)?;
    }
    let client = job_client(&args.general, &job)?;
    let (id, regions) =
        (job_file::field(&job, "ID").unwrap_or_default().to_owned(), multiregion::regions(&job));
    let unmonitored =
        job_file::has(&job, "Periodic") || job_file::has(&job, "ParameterizedJob") || !regions.is_empty();
    // Ignore decoding errors here; the servers report them.
    let next = api::json::from_value::<Job>(&job)
        .ok()
        .filter(|job| job.parameterized_job.is_none())
        .and_then(|job| view::job::next_launch(&job, now_ns()));
    let mut body = request(args, &job, &submission)?;
    if look_ahead(&client, console, args, &job, &warnings).await? == Consent::Given {
        body["Accept"] = Effect::names_of_losses().collect();
    }
    let query = args.attach.then_some(attach::CHECK_RIGHTS);
    let (answer, _) = client
        .put::<_, RegisterResponse>("/v1/jobs", query.as_slice(), &body)
        .await
        .map_err(|error| submit_error(&error))?;
    if let Some(warnings) = job_warnings(&warnings.located(&answer.warnings, &answer.mistakes)) {
        if args.attach { console.error(warnings) } else { console.line(warnings) }
    }
    if args.attach {
        return attach::follow(&client, console, &id, Some(answer.eval_create_index), args.verbose).await;
    }
    if args.detach || unmonitored || answer.eval_id.is_empty() {
        console.line("Job registration successful");
        if let Some(next) = next {
            console.line(format!("Approximate next launch time: {next}"));
        } else if !answer.eval_id.is_empty() {
            console.line(format!("Evaluation ID: {}", answer.eval_id));
        }
        return Ok(0);
    }
    monitor::evaluation(&client, console, &answer.eval_id, args.verbose).await
}

#[derive(PartialEq, Eq)]
enum Consent {
    /// A person has read the warnings, and has said yes.
    Given,
    NotAsked,
}

/// Plans the job in each of its regions, for `-strict`, for a person at a terminal, and to learn what it shares.
async fn look_ahead(
    client: &ApiClient,
    console: Console,
    args: &JobRun,
    job: &Value,
    warnings: &job_file::Warnings,
) -> Result<Consent, Failure> {
    let may_ask = !args.yes && console.terminal() && std::io::stdin().is_terminal();
    if !may_ask && !args.strictness.strict && !may_share(job) {
        return Ok(Consent::NotAsked);
    }
    let path = format!("/v1/job/{}/plan", path_segment(job_file::field(job, "ID").unwrap_or_default()));
    let body = json!({ "Force": args.force, "Job": job, "PolicyOverride": args.policy_override });
    let regions = Vec::from_iter(multiregion::regions(job).iter().map(|region| client.in_region(region)));
    for client in regions.iter().chain(regions.is_empty().then_some(client)) {
        let plan = match client.put::<_, Whole<PlanResponse>>(&path, &[], &body).await {
            Ok((plan, _)) => plan,
            Err(error) if args.strictness.strict => {
                return Err(Failure::because("Error planning the job for -strict", &error));
            }
            // The registration reports an invalid job, and may be allowed where a plan is not.
            Err(_) => continue,
        };
        let verdict = warnings.check(&args.strictness, &plan.warnings, &plan.mistakes);
        let question = question(args, &plan).filter(|_| may_ask);
        if verdict.is_ok() && question.is_none() {
            // The registration's own warnings lack these.
            let shares = |mistake: &&Mistake| {
                matches!(Effect::named(&mistake.name), Some(Effect::SharesData | Effect::SharesHost))
            };
            plan.mistakes
                .iter()
                .filter(shares)
                .for_each(|mistake| console.error(format!("Warning: {}", mistake.text)));
            continue;
        }
        job_warnings(&warnings.located(&plan.warnings, &plan.mistakes))
            .iter()
            .for_each(|text| console.line(text));
        verdict?;
        return console
            .confirm(&format!("{} Submit it anyway?", question.unwrap_or_default()), "Cancelling job run")?
            .then_some(Consent::Given)
            .ok_or_else(|| Failure::new("Job not updated"));
    }
    Ok(Consent::NotAsked)
}

/// True if the job has data or a host name, which another job may have too.
fn may_share(job: &Value) -> bool {
    let Some(job) = api::json::from_value::<Job>(job).ok().and_then(|job| job.into_model().ok()) else {
        return false;
    };
    let Footprint { hosts, data, .. } = Footprint::of(&job);
    !hosts.is_empty() || !data.is_empty()
}

/// Why a person should think again, if there is a reason.
fn question(args: &JobRun, plan: &PlanResponse) -> Option<String> {
    let needs_consent = |mistake: &Mistake| {
        Effect::named(&mistake.name).is_some_and(Effect::needs_consent) && !args.strictness.accepts(mistake)
    };
    let is_new = plan.job_modify_index == 0;
    match plan.stopped_in_vain {
        0 if is_new && plan.mistakes.iter().any(|mistake| mistake.is_fatal) => {
            Some("This job cannot start.".to_owned())
        }
        0 => plan
            .mistakes
            .iter()
            .any(needs_consent)
            .then(|| "This version drops or shares data or a host name.".to_owned()),
        1 => Some("This version cannot start, and would stop 1 running allocation.".to_owned()),
        count => Some(format!("This version cannot start, and would stop {count} running allocations.")),
    }
}

fn check_attach(args: &JobRun, job: &Value) -> Result<(), Refusal> {
    let kind = job_file::field(job, "Type").unwrap_or("service");
    let refusals = [
        (args.detach, Refusal::Detached),
        (!JobType::from(kind).runs_to_completion(), Refusal::NeverEnds(kind.to_owned())),
        (job_file::has(job, "Periodic"), Refusal::Periodic),
        (job_file::has(job, "ParameterizedJob"), Refusal::Parameterized),
        (!multiregion::regions(job).is_empty(), Refusal::Multiregion),
    ];
    refusals.into_iter().find(|(applies, _)| *applies).map_or(Ok(()), |(_, refusal)| Err(refusal))
}

fn request(args: &JobRun, job: &Value, submission: &JobSubmission) -> Result<Value, Failure> {
    let index = args.check_index.as_deref().filter(|text| !text.is_empty());
    let index = index.map(|text| parse_index("check-index", text)).transpose()?;
    Ok(json!({
        "Accept": Vec::from_iter(args.strictness.accepted()),
        "Job": job, "Submission": submission, "EnforceIndex": index.is_some(), "JobModifyIndex": index.unwrap_or(0),
        "Force": args.force, "PreserveCounts": args.preserve_counts, "PreserveResources": args.preserve_resources,
        "PolicyOverride": args.policy_override, "EvalPriority": args.eval_priority.unwrap_or(0),
    }))
}

fn submit_error(error: &HttpError) -> Failure {
    match error {
        HttpError::Status { kind: ErrorCode::JobIndexConflict, body, .. } => {
            // Nomad puts other text around the conflict.
            let conflict = IndexConflict::within(body)
                .map_or_else(|| crate::output::visible(body).to_string(), |conflict| conflict.to_string());
            Failure::new(format!("{conflict}\nJob not updated"))
        }
        _ => Failure::because("Error submitting job", error),
    }
}

async fn ui_hint(args: &JobRun, client: &ApiClient) -> Option<Hint> {
    if args.output || args.attach {
        return None;
    }
    // Standard input has been read already, and cannot be read again.
    let job = (args.path != "-").then(|| job_file::read_again(&args.path, &args.source).ok()).flatten()?;
    let namespace = job_file::field(&job, "Namespace").unwrap_or(&client.connection().namespace);
    hint::link("View this job", hint::job_path(job_file::field(&job, "ID")?, namespace))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;

    #[test]
    fn a_check_index_mismatch_is_reported_in_two_lines() {
        let status = |body: &str| HttpError::Status {
            code: 500,
            kind: ErrorCode::of(None::<&str>, body),
            body: body.to_owned(),
        };
        assert_eq!(
            submit_error(&status("Enforcing job modify index 0: job already exists")).message,
            "Enforcing job modify index 0: job already exists\nJob not updated"
        );
        assert_eq!(
            submit_error(&status("No cluster leader")).message,
            "Error submitting job: Unexpected response code: 500 (No cluster leader)"
        );
    }

    #[test]
    fn all_go_flag_syntaxes_are_accepted() {
        for words in [
            "job run -address=http://x:1 -detach -eval-priority 7 -var a=b -var=c=d x.hcl",
            "job run --address http://x:1 --detach=true --eval-priority=7 -var a=b --var c=d -- x.hcl",
            "run -address=http://y -address http://x:1 -detach=1 -eval-priority=9 -eval-priority=7 -var=a=b -var=c=d x.hcl",
        ] {
            let run: JobRun = parsed(words);
            assert_eq!(
                (run.general.address.as_deref(), run.detach, run.eval_priority),
                (Some("http://x:1"), true, Some(7))
            );
            assert_eq!((run.source.var.join(" ").as_str(), run.path.as_str()), ("a=b c=d", "x.hcl"));
        }
        let run: JobRun = parsed("job run -detach -detach=false -hcl2-strict=f -address '' -");
        assert_eq!((run.detach, run.source.hcl2_strict, run.path.as_str()), (false, Some(false), "-"));
        assert_eq!(run.general.connection(|_| None).address, "http://127.0.0.1:4646");
    }
}
