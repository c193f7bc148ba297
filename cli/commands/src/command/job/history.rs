//! `job history`: display all tracked versions of a job.

use crate::args::{Format, General};
use crate::command::shared::{decode, parse_index, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{Whole, path_segment};
use crate::output::{self, Paint};
use crate::{find, view};
use api::diff::JobDiff;
use api::job::Job;
use api::jobs::{JobVersions, VersionOrigin};

const ERROR_PREFIX: &str = "Error retrieving job versions";

flags! {
    #[derive(Debug)]
    struct JobHistory {
        general: General,
        /// Display the diff between each version and its predecessor
        p: bool,
        /// Display each version in full
        full: bool,
        /// Display only this version
        version: Option<String> = value("version"),
        /// With -p: the tag to compare with
        diff_tag: Option<String> = value("tag"),
        /// With -p: the version to compare with
        diff_version: Option<String> = value("version"),
        format: Format,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("history", "Display all tracked versions of a job", run)
        .usage("[options] <job>")
        .example("-p web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobHistory, console: Console) -> Result<u8, Failure> {
    let compared = args.diff_tag.is_some() || args.diff_version.is_some();
    if compared && !args.p {
        return Err(Failure::new("-diff-tag and -diff-version can only be used with -p"));
    }
    let raw = raw(&args.format)?;
    let wanted = args.version.as_deref().map(|text| parse_index("version", text)).transpose()?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let mut query = vec![("diffs", if args.p { "true" } else { "false" }), ("origins", "true")];
    query.extend(args.diff_tag.as_deref().map(|tag| ("diff_tag", tag)));
    query.extend(args.diff_version.as_deref().map(|version| ("diff_version", version)));
    let path = format!("/v1/job/{}/versions", path_segment(&stub.id));
    let (answer, _) = client
        .get::<Whole<JobVersions>>(&path, &query)
        .await
        .map_err(|e| Failure::because(ERROR_PREFIX, &e))?;
    let versions: Vec<Whole<Job>> = decode(ERROR_PREFIX, answer.as_sent("Versions"))?;
    let (diffs, origins) =
        (answer.diffs.as_deref().unwrap_or_default(), answer.origins.as_deref().unwrap_or_default());
    // By default each version is compared with its predecessor, so the oldest has no diff.
    let mut all: Vec<_> = versions.iter().enumerate().map(|(at, job)| (job, diffs.get(at))).collect();
    if let Some(wanted) = wanted {
        all.retain(|(job, _)| job.version == Some(wanted));
        if all.is_empty() {
            return Err(Failure::new("Error printing job history for non-existing job or job version"));
        }
    }
    if let Some(raw) = &raw {
        return match (wanted, all.first()) {
            (Some(_), Some((job, _))) => print_raw(console, raw, job),
            _ => print_raw(console, raw, &versions),
        };
    }
    let mut blocks = Vec::with_capacity(all.len());
    for (job, diff) in all {
        blocks.push(block(job, author(job, origins), diff, args.full, console.paint())?);
    }
    console.line(blocks.join("\n\n"));
    Ok(0)
}

/// Who made a version. One from before feature level 5 knows only the token that registered its revision.
fn author(job: &Job, origins: &[VersionOrigin]) -> Option<(&'static str, String)> {
    let Some(origin) = origins.iter().find(|origin| Some(origin.version) == job.version) else {
        return job
            .nomad_token_id
            .as_deref()
            .filter(|id| !id.is_empty())
            .map(|id| ("Registered By", format!("token {id}")));
    };
    let [cause, id, name] = [&origin.cause, &origin.accessor_id, &origin.name].map(String::as_str);
    let who = match (cause, id, name) {
        ("auto-revert" | "autoscale" | "restore", ..) => "the servers".to_owned(),
        (_, "", "") => return None,
        (_, "", name) => name.to_owned(),
        (_, id, "") => format!("token {id}"),
        (_, id, name) => format!("token {id} {name:?}"),
    };
    Some(("Made By", format!("{who} ({cause})")))
}

fn block(
    job: &Whole<Job>,
    author: Option<(&str, String)>,
    diff: Option<&JobDiff>,
    full: bool,
    paint: Paint,
) -> Result<String, Failure> {
    let mut pairs = vec![
        ("Version", job.version.unwrap_or(0).to_string()),
        ("Stable", job.stable.unwrap_or(false).to_string()),
        ("Submit Date", output::absolute(job.submit_time.unwrap_or(0))),
    ];
    pairs.extend(author);
    let tag = job.version_tag.clone().unwrap_or_default();
    pairs.extend(
        [("Tag Name", tag.name), ("Tag Description", tag.description)]
            .into_iter()
            .filter(|(_, text)| !text.is_empty()),
    );
    let mut text = match diff {
        Some(diff) => {
            // Align the key with the others and print the diff below it.
            let width = pairs.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
            let diff = view::diff::job(diff, false, paint);
            format!("{}\n{:width$} = \n{diff}", output::key_values(&pairs), "Diff")
        }
        None => output::key_values(&pairs),
    };
    if full {
        let job = output::pretty(job).map_err(|e| Failure::new(format!("{ERROR_PREFIX}: {e}")))?;
        text.push_str(&format!("\nFull        = {job}"));
    }
    Ok(text)
}
