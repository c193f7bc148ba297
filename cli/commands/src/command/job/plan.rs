//! `job plan`: dry-run a job update to determine its effects.
//!
//! Exit status: 0 for no changes, 1 if allocations would be created or destroyed, 255 for an error.

use crate::args::{Format, General, Source};
use crate::command::shared::job_file::Strictness;
use crate::command::shared::{job_client, job_file, multiregion, now_ns, print_job_warnings, print_raw, raw};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use crate::http::{ApiClient, Whole, path_segment};
use crate::output::{self, Color, Paint};
use crate::view;
use api::evaluations::Metric;
use api::plan::PlanResponse;
use model::JobType;
use model::shell::{Suggestion, drover};
use serde_json::{Value, json};
use sorting::Inserted;
use std::collections::BTreeMap;

/// Exit status for errors, because status 1 means that the plan has changes.
const ERROR: u8 = 255;

flags! {
    #[derive(Debug)]
    struct JobPlan {
        general: General,
        /// Display the diff against the registered job. Default true
        diff: Option<bool>,
        /// Plan what `job run -force` would do
        force: bool,
        /// Let failed soft-mandatory Sentinel policies only warn. Needs the capability sentinel-override
        policy_override: bool,
        /// Display the full diff
        verbose: bool,
        /// Output the plan in JSON format; for a multiregion job, the plans by region
        json_output: bool,
        /// Format the plan with a Go template
        t: Option<String> = value("template"),
        source: Source,
        strictness: Strictness,
        /// Path of the job file; `-` is standard input.
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("plan", "Dry-run a job update to determine its effects", run)
        .usage("[options] <path>").note("The exit status is 0 if no allocation would be created or destroyed, 1 if one would, and 255 after \
             an error.").example("web.nomad.hcl")
        .arity(Arity::one("<path>"))
        .alias("plan")
        .completes(Completion::JobFiles)
        .error_status(ERROR)
}

async fn run(args: &JobPlan, console: Console) -> Result<u8, Failure> {
    let raw = raw(&Format { json: args.json_output, t: args.t.clone() })?;
    args.strictness.check_names()?;
    let (job, _, warnings) = job_file::read(&args.path, &args.source)?;
    let client = job_client(&args.general, &job)?;
    let regions = multiregion::regions(&job);
    if regions.is_empty() {
        let answer = plan(&client, args, &job, "Error during plan").await?;
        if let Some(raw) = &raw {
            print_raw(console, raw, &answer)?;
        } else {
            print_plan(console, args, &job, &warnings, &answer);
            print_index(console, args, answer.job_modify_index);
        }
        warnings.check(&args.strictness, &answer.warnings, &answer.mistakes)?;
        return Ok(u8::from(changes(&answer, &job)));
    }
    let mut answers = Vec::new();
    for region in &regions {
        let failed = format!("Error during plan for region {region:?}");
        answers.push(plan(&client.in_region(region), args, &job, &failed).await?);
    }
    // What the job leaves depends on the region that `job run` would address.
    let left = plan(&client, args, &job, "Error during plan").await?.left_regions.clone();
    let status = u8::from(answers.iter().any(|answer| changes(answer, &job)) || !left.is_empty());
    let status = answers
        .iter()
        .try_for_each(|answer| warnings.check(&args.strictness, &answer.warnings, &answer.mistakes))
        .map(|()| status);
    if let Some(raw) = &raw {
        let by_region: BTreeMap<_, _> = regions.iter().zip(&answers).inserted();
        return print_raw(console, raw, &by_region).and(status);
    }
    // Each region has an index of its own, so there is none to print.
    for (region, answer) in regions.iter().zip(&answers) {
        console.line(console.heading(&format!("Region: {region:?}")));
        print_plan(console, args, &job, &warnings, answer);
    }
    for region in &left {
        let text = format!(
            "Region {region:?} is no longer in the multiregion block. The job will be stopped there."
        );
        console.line(console.paint().sentence(Color::Yellow, &text));
    }
    status
}

/// `failed` begins the error's message.
async fn plan(
    client: &ApiClient,
    args: &JobPlan,
    job: &Value,
    failed: &str,
) -> Result<Whole<PlanResponse>, Failure> {
    let path = format!("/v1/job/{}/plan", path_segment(job_file::field(job, "ID").unwrap_or_default()));
    let body = json!({
        "Diff": args.diff.unwrap_or(true), "Force": args.force, "Job": job, "PolicyOverride": args.policy_override,
    });
    client.put(&path, &[], &body).await.map(|(answer, _)| answer).map_err(|e| Failure::because(failed, &e))
}

fn print_plan(
    console: Console,
    args: &JobPlan,
    job: &Value,
    warnings: &job_file::Warnings,
    answer: &PlanResponse,
) {
    let system = job_file::field(job, "Type").is_some_and(|kind| JobType::from(kind).runs_on_every_node());
    let paint = console.paint();
    if let Some(diff) = answer.diff.as_ref().filter(|_| args.diff.unwrap_or(true)) {
        console.line(format!("{}\n", view::diff::job(diff, args.verbose, paint)));
    }
    console.line(format!("{}\n{}\n", console.heading("Scheduler dry-run:"), dry_run(answer, system, paint)));
    print_job_warnings(console, &warnings.located(&answer.warnings, &answer.mistakes));
}

fn print_index(console: Console, args: &JobPlan, index: u64) {
    let (run, paint) = (run_command(args, index), console.paint());
    let bold = paint.part(Color::Bold, &format!("Job Modify Index: {index}"));
    console.line(format!("{}{bold}", paint.begin(Color::Reset)));
    console.line(format!(
        "To submit the job with version verification run:\n\n{run}\n\n\
         The job is then only run if it has not changed since: its Job Modify Index must\n\
         still be {index}, so that what happens is what this plan says."
    ));
}

/// The `job run` that parses the file the same way, and sends the job to the same place.
fn run_command(args: &JobPlan, index: u64) -> Suggestion {
    let mut run = drover("job run").flag("-check-index", index).argument(&args.path);
    let (General { address, context, region, namespace, .. }, source) = (&args.general, &args.source);
    for (name, value) in
        [("-address=", address), ("-context=", context), ("-region=", region), ("-namespace=", namespace)]
    {
        run = value.iter().fold(run, |run, value| run.flag(name, value));
    }
    for (switch, is_set) in [
        ("-force", args.force),
        ("-json", source.json),
        ("-hcl2-strict=false", source.hcl2_strict == Some(false)),
    ] {
        if is_set {
            run = run.with(switch);
        }
    }
    // Keep the given order, because the last value of a variable wins.
    for files in 0..=source.var_file.len() {
        run = source.vars_after(files).fold(run, |run, value| run.flag("-var=", value));
        if let Some(path) = source.var_file.get(files) {
            run = run.flag("-var-file=", path);
        }
    }
    run
}

fn dry_run(answer: &PlanResponse, system: bool, paint: Paint) -> String {
    let failed: Vec<(&String, &Metric)> = answer.failed_tg_allocs.iter().flatten().collect();
    let mut lines = Vec::new();
    if failed.is_empty() {
        lines.push(paint.sentence(Color::Green, "- All tasks successfully allocated."));
    } else {
        let what = if system { "allocations on all nodes" } else { "all allocations" };
        lines.push(paint.sentence(Color::Yellow, &format!("- WARNING: Failed to place {what}.")));
    }
    for (number, (group, metric)) in failed.into_iter().enumerate() {
        lines.extend((number > 0).then(String::new));
        let count = metric.coalesced_failures + 1;
        let noun = if count == 1 { "allocation" } else { "allocations" };
        let mut text = vec![format!("  Task Group {group:?} (failed to place {count} {noun}):")];
        text.extend(view::metric::lines(metric, "    "));
        lines.push(paint.part(Color::Yellow, &text.join("\n")));
    }
    if let Some(next) = answer.next_periodic_launch.as_deref().filter(|next| !next.starts_with("0001-")) {
        let next = match next
            .parse::<jiff::Timestamp>()
            .ok()
            .and_then(|at| i64::try_from(at.as_nanosecond()).ok())
        {
            Some(at) => view::job::launch_at(at, now_ns()),
            None => next.to_owned(),
        };
        let text = format!("- If submitted now, next periodic launch would be at {next}.");
        lines.push(paint.part(Color::Green, &text));
    }
    if let Some(count @ 1..) = answer.annotations.as_ref().map(|plan| plan.hidden_preemptions) {
        let noun = if count == 1 { "allocation" } else { "allocations" };
        let text = format!("- WARNING: This would evict {count} {noun} that your token may not read.");
        lines.push(paint.sentence(Color::Yellow, &text));
    }
    let preempted = answer.annotations.iter().filter_map(|plan| plan.preempted_allocs.as_ref()).flatten();
    let mut rows = vec![["Alloc ID", "Job ID", "Task Group"].map(str::to_owned)];
    rows.extend(preempted.map(|alloc| [alloc.id.clone(), alloc.job_id.clone(), alloc.task_group.clone()]));
    if rows.len() > 1 {
        lines.push(format!("\nPreemptions:\n\n{}", output::list(&rows)));
    }
    lines.join("\n")
}

/// Whether allocations would be created or destroyed.
fn changes(answer: &PlanResponse, job: &Value) -> bool {
    // The plan of a job that launches others shows what a launch would place, also if nothing has changed.
    let launches = ["Periodic", "ParameterizedJob"].iter().any(|block| job[block].is_object());
    if launches && answer.diff.as_ref().is_some_and(|diff| diff.kind == api::diff::NONE) {
        return false;
    }
    let updates = answer.annotations.iter().flat_map(|plan| plan.desired_tg_updates.values());
    let mut counts = updates.map(|u| u.place + u.stop + u.migrate + u.canary + u.destructive_update);
    counts.any(|count| count > 0)
}
