//! The job editor: write, plan, run.

use api::plan::PlanResponse;
use maud::{Html, html};
use model::job::defaults::DEFAULT_REGION;
use model::shell::drover;
use model::{Job, JobKey};
use serde_json::{Value, json};

use super::{templates, versions, whatif};
use crate::call::job_target;
use crate::health::reason;
use crate::part::text::{Command, card, command};
use crate::part::{diff, form};
use crate::url::encode;
use crate::{Call, Context, Interrupt, Page};

/// The job in the posted form.
pub(crate) struct Draft {
    pub(crate) key: JobKey,
    pub(crate) job: Value,
    pub(crate) submission: Value,
}

impl Draft {
    /// Reads JSON itself, and has the API parse HCL.
    pub(crate) fn posted(cx: &Context) -> Result<Draft, Interrupt> {
        let (source, variables, namespace) =
            (cx.field("source"), cx.field("variables"), cx.field("namespace"));
        let source = source.trim_start_matches('\u{feff}');
        let is_json = source.trim_start().starts_with('{');
        let mut job: Value = if is_json {
            let parsed = serde_json::from_str(source);
            let parsed: Value =
                parsed.map_err(|error| Interrupt::invalid(format!("Invalid JSON: {error}")))?;
            parsed.get("Job").cloned().unwrap_or(parsed)
        } else {
            parse(cx, &variables)?
        };
        let field = |name: &str| job[name].as_str().filter(|text| !text.is_empty());
        let id = field("ID").ok_or_else(|| Interrupt::invalid("The job has no ID."))?;
        let key = JobKey::new(field("Namespace").unwrap_or(&namespace), id);
        job["Namespace"] = key.namespace().into();
        let format = if is_json { "json" } else { "hcl2" };
        Ok(Draft {
            key,
            job,
            submission: json!({ "Source": source, "Format": format, "Variables": variables }),
        })
    }

    /// The region that plans and registers the job: the one that it names, or else the chosen one. A multiregion job
    /// goes to its first region if it does not list that one.
    pub(crate) fn region<'a>(&'a self, cx: &'a Context) -> &'a str {
        let named = self.job["Region"].as_str().filter(|name| !["", DEFAULT_REGION].contains(name));
        let (wanted, listed) = (named.unwrap_or(cx.region()), self.regions());
        listed.first().copied().filter(|_| !listed.contains(&wanted)).unwrap_or(wanted)
    }

    /// The regions of the job's `multiregion` block.
    fn regions(&self) -> Vec<&str> {
        let listed = self.job["Multiregion"]["Regions"].as_array().into_iter().flatten();
        listed.filter_map(|region| region["Name"].as_str()).collect()
    }
}

/// Has the API parse the posted HCL with these variables.
fn parse(cx: &Context, variables: &str) -> Result<Value, Interrupt> {
    let body = json!({ "JobHCL": cx.field("source").trim_start_matches('\u{feff}'), "Variables": variables });
    cx.ask(Call::put(format!("/v1/jobs/parse?namespace={}", encode(&cx.field("namespace"))), &body))
}

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require_a_namespace()?;
    let source = match cx.url.param("template") {
        "" => cx.url.param("sourceString").to_owned(),
        name => templates::source(cx, name)?,
    };
    let page = Page::new("Run a job").below("Jobs", "/ui/jobs").without_updates();
    let page = page.actions(html! { a.button href="/ui/jobs/run/templates" { "Choose from template" } });
    Ok(page.body(editor(cx, &source, "", cx.url.scoped("").1)))
}

pub(crate) fn edit(cx: &Context, job: &Job) -> Page {
    let (source, variables) = match versions::submission(cx, job) {
        Some(file) => (file.source.clone(), variables_of(file)),
        None => (versions::json(job), String::new()),
    };
    let page = super::job::page_below(&job.key(), &format!("Edit {}", job.id)).without_updates();
    page.body(editor(cx, &source, &variables, &job.namespace))
}

/// The values that a job was submitted with, as a variables file.
fn variables_of(file: &model::job::JobSubmission) -> String {
    let flags = file.variable_flags.iter().map(|(name, value)| match value.starts_with(['[', '{']) {
        true => format!("{name} = {value}\n"),
        false => format!("{name} = {}\n", json!(value.replace("${", "$${").replace("%{", "%%{"))),
    });
    flags.chain([file.variables.clone()]).collect()
}

fn editor(cx: &Context, source: &str, variables: &str, namespace: &str) -> Html {
    let namespaces = cx.namespaces();
    let has_variables = !cx.posted("variables").as_deref().unwrap_or(variables).is_empty();
    let planned = cx.form.map(|_| plan(cx));
    let error = planned.as_ref().and_then(|planned| planned.as_ref().err());
    let place = error.and_then(|error| Place::of(cx, error.reason()));
    let code = |label, field, value, rows| {
        let line = place.as_ref().filter(|place| place.field == field).map(|place| place.line);
        html! { div data-script="editor" data-fault=[line] { (form::text_area(cx, label, field, value, rows)) } }
    };
    let fields = html! {
        (code("Job definition (HCL or JSON)", "source", source, 22))
        details open[has_variables] {
            summary { "HCL variables" }
            (code("Values, as in a variables file", "variables", variables, 4))
        }
        div.tools {
            button.primary[!matches!(planned, Some(Ok(_)))] title=(command("job plan", &[]).line(cx)) { "Plan" }
            (form::select(cx, "Namespace, unless the job names one", "namespace", &namespaces, namespace))
            label { "Upload file" input type="file" data-fills="field-source"; }
        }
    };
    html! {
        @match &planned {
            Some(Ok(plan)) => div #plan { (plan) },
            Some(Err(error)) => (fault(cx, error.reason(), place.as_ref())),
            None => {},
        }
        section #editor .card { (form::post(cx, "plan", &[], fields)) }
    }
}

/// The line of the form that an error names.
struct Place {
    field: &'static str,
    /// Counts from 1.
    line: usize,
}

impl Place {
    fn of(cx: &Context, message: &str) -> Option<Place> {
        let (line, variables) = (line_in(message)?, cx.field("variables"));
        // The API calls both texts `input.hcl`. An error is in the variables if it moves when they move down a line.
        let in_variables = !variables.is_empty()
            && message.contains("input.hcl:")
            && parse(cx, &format!("\n{variables}")).is_err_and(|moved| line_in(moved.reason()) > Some(line));
        Some(Place { field: if in_variables { "variables" } else { "source" }, line })
    }
}

/// The first line number in an error about HCL or JSON.
fn line_in(message: &str) -> Option<usize> {
    let (_, rest) = ["input.hcl:", " at line "].into_iter().find_map(|before| message.split_once(before))?;
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// An error, with the line that it names.
fn fault(cx: &Context, message: &str, place: Option<&Place>) -> Html {
    html! {
        div.notice.failed role="alert" {
            (message)
            @if let Some(Place { field, line }) = place {
                @if let Some(text) = cx.field(field).lines().nth(line.saturating_sub(1)) {
                    pre {
                        a href={ "#field-" (field) } data-line=(line) {
                            "Line " (line) @if *field == "variables" { " of the variables" }
                        }
                        ": " (text)
                    }
                }
            }
        }
    }
}

fn plan(cx: &Context) -> Result<Html, Interrupt> {
    let draft = Draft::posted(cx)?;
    let (Draft { key, job, .. }, region, regions) = (&draft, draft.region(cx), draft.regions());
    let plan: PlanResponse =
        cx.ask(Call::put(job_target(key, "/plan"), &json!({ "Job": job, "Diff": true })))?;
    // The simulation knows only this region's nodes.
    let simulated = (region == cx.region()).then(|| whatif::simulate(cx, &json!({ "Job": job })));
    let mut outcome = simulated.and_then(Result::ok).unwrap_or_default();
    // A link to a second page of moves would lose the form.
    outcome.moves.truncate(crate::part::table::PAGE_ROWS);
    let failed = plan.failed_tg_allocs.unwrap_or_default();
    // The form carries the text that was planned, so that later edits cannot run without a plan.
    let [source, variables, namespace] = ["source", "variables", "namespace"].map(|name| cx.field(name));
    let index = plan.job_modify_index.to_string();
    let hidden =
        [("source", &*source), ("variables", &variables), ("namespace", &namespace), ("index", &index)];
    let command = Command(drover("job run").flag("-check-index", &index)).line(cx);
    let run = html! { div.actions { button.primary title=(command) { "Run" } } };
    let body = html! {
        @if cx.regions.are_several {
            p #destination .notice {
                "This is the plan for region " b { (region) } "."
                @if !regions.is_empty() && job["CreateIndex"].as_u64() > Some(0) {
                    " The job has a CreateIndex, so it is that region's copy, and Run submits it there alone."
                }
                @else if !regions.is_empty() { " Run submits the job to all its regions: " (regions.join(", ")) "." }
                @else if region != cx.region() { " The job names that region, so Run submits it there." }
            }
        }
        @if failed.is_empty() { p.notice.running { "All tasks can be placed." } }
        @for (group, metric) in &failed {
            p.notice.unplaced { "Group " (group) " cannot be placed: " (reason::of_metric(metric)) "." }
        }
        @if !plan.warnings.is_empty() { p.notice.unplaced { (plan.warnings) } }
        @if let Some(changes) = &plan.diff {
            @for group in changes.task_groups.iter().flatten() {
                p {
                    b { (group.name) } @for (what, count) in group.updates.iter().flatten() {
                        " " span.tag { (count) " " (what) }
                    }
                }
            }
            (diff::job(changes))
        }
        (form::post(cx, "job-run", &hidden, run))
    };
    Ok(html! {
        (card(&format!("Plan for {} in {}", key.id(), key.namespace()), body)) (whatif::moves(cx, &outcome))
    })
}
