//! A job's definition, and its versions with their differences.

use acl::Capability::{RevertJob, SubmitJob};
use maud::{Html, html};
use model::Job;
use model::job::JobSubmission;

use crate::Context;
use crate::part::text::{card, command_in, time};
use crate::part::{diff, form};

/// The job file that produced the current version, if it was submitted with one.
pub(crate) fn submission<'a>(cx: &Context<'a>, job: &Job) -> Option<&'a JobSubmission> {
    cx.state
        .job_submission(&job.key(), job.version)
        .map(|file| &**file)
        .filter(|file| !file.source.is_empty())
}

/// The job as `job inspect` prints it.
pub(crate) fn json(job: &Job) -> String {
    String::from_utf8_lossy(&api::json::to_vec(&api::job::Job::from(job), true).unwrap_or_default())
        .into_owned()
}

pub(crate) fn definition(cx: &Context, job: &Job) -> Html {
    match submission(cx, job) {
        Some(file) if cx.url.param("view") != "full-definition" => card(
            "Job spec",
            html! {
                (form::reopen(cx, "Show full definition", "view", "full-definition"))
                pre { (file.source) }
            },
        ),
        file => card(
            "Full definition",
            html! {
                @if file.is_some() { (form::reopen(cx, "Show job spec", "view", "job-spec")) }
                pre { (json(job)) }
            },
        ),
    }
}

pub(crate) fn history(cx: &Context, job: &Job) -> Html {
    let versions = cx.state.job_versions(&job.key());
    let base = versions.iter().position(|version| cx.url.param("diffVersion").parse() == Ok(version.version));
    html! {
        @if let Some(base) = base {
            p.quiet {
                "Each version is compared with version " (versions[base].version) ". "
                a href=(cx.url.with(&[("diffVersion", "")])) { "Compare each with the one before" }
            }
        }
        @for (at, version) in versions.iter().enumerate() {
            (card(&format!("Version {}", version.version), html! {
                div.spread {
                    p {
                        "Submitted " (time(version.submit_time_ns))
                        @if version.version == job.version { " " span.tag { "current" } }
                        @if version.stable { " " span.tag { "stable" } }
                        @if let Some(tag) = &version.version_tag {
                            " " span.tag { (tag.name) } " " (tag.description)
                        }
                    }
                    @if version.version != job.version && cx.may(&job.namespace, &[SubmitJob, RevertJob]) {
                        (revert(cx, job, &version.version.to_string()))
                    }
                }
                @if let Some(before) = versions.get(base.unwrap_or(at + 1)).filter(|_| base != Some(at)) {
                    (diff::job(&api::diff::job(Some(before), &versions[at])))
                }
            }))
        }
    }
}

fn revert(cx: &Context, job: &Job, version: &str) -> Html {
    let current = job.version.to_string();
    let mut hidden = vec![("version", version), ("current", &current)];
    let (mut label, mut words) = (format!("Revert to version {version}"), "job revert");
    if cx.needs_consent && cx.field("version") == version {
        (label, words) = (label + " without that data", "job revert -accept=drops-data");
        hidden.push(("accept", "drops-data"));
    }
    form::button(cx, &label, "job-revert", &hidden, &command_in(&job.namespace, words, &[&job.id, version]))
}
