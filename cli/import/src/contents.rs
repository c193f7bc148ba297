//! Finds what a job's tasks would fail on after the servers have accepted it: in templates, artifacts, mounts and
//! attributes. Pure.
//!
//! A move does not ask here, because a template may never reach a function that it names.

use api::job::Job;
use artifact_address::Address;
use model::Task;
use model::job::{PropagationMode, Template};

/// The beginnings of the attributes that Nomad's nodes may have and Drover's lack by default.
const ATTRIBUTES: [&str; 5] =
    ["kernel.landlock", "numa.", "platform.", "unique.advertise.address", "unique.platform."];

/// Each obstacle with what to do about it.
pub(super) fn of_job(job: &Job) -> Vec<String> {
    // An attribute may stand in any text: a constraint, a variable, an option or a template.
    let all = serde_json::json!(job).to_string();
    let used = ATTRIBUTES.iter().filter(|start| all.contains(&format!("attr.{start}")));
    let mut found = Vec::from_iter(used.map(|start| {
        let more = if start.ends_with('.') { "*" } else { "" };
        let remedy = if start.ends_with("platform.") {
            "client.cloud to get the usual ones"
        } else {
            "a key in client.meta, and use that"
        };
        format!("Drover's nodes have no attribute {start}{more}; set {remedy}")
    }));
    // The servers report a job that is invalid.
    let decoded = job.clone().into_model().ok();
    for task in decoded.iter().flat_map(|job| &job.task_groups).flat_map(|group| &group.tasks) {
        found.extend(task.templates.iter().flat_map(|one| of_template(task, one, &one.embedded_tmpl)));
        let sources =
            task.artifacts.iter().map(|one| &one.getter_source).filter(|source| !is_computed(source));
        found.extend(sources.filter_map(|source| filled(source).parse::<Address>().err()).map(|why| {
            format!(
                "task {:?}: artifact: the source cannot be read: {why}; serve the files over HTTP, git or S3",
                task.name
            )
        }));
        let is_isolated = matches!(task.driver.as_str(), "exec" | "java") && task.csi_plugin_config.is_none();
        if is_isolated
            && task.volume_mounts.iter().any(|mount| mount.propagation_mode == PropagationMode::Bidirectional)
        {
            found.push(format!(
                "task {:?}: bidirectional propagation is not supported for its driver; use host-to-task, or a container",
                task.name
            ));
        }
    }
    found
}

/// `text` is the template's own, or that of its source.
pub(super) fn of_template(task: &Task, template: &Template, text: &str) -> Vec<String> {
    let [left, right] = [&template.left_delim, &template.right_delim].map(super::cluster::text);
    let problems = match template::Template::refused_in(text, left, right) {
        Ok(refused) => {
            refused.iter().map(|(name, why)| format!("the function {name} fails: {why}")).collect()
        }
        Err(error) => vec![error.to_string()],
    };
    let advised = |problem| {
        format!(
            "task {:?}: template {:?}: {problem}; change the template, or leave the job on Nomad",
            task.name, template.dest_path
        )
    };
    problems.into_iter().map(advised).collect()
}

/// True if a variable decides which kind of source it is.
pub(super) fn is_computed(source: &str) -> bool {
    source.trim_start().starts_with("${")
}

/// A source with a digit for each variable, which is valid in a host, a port and a path.
fn filled(source: &str) -> String {
    let mut parts = source.split("${");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |filled, part| filled + "1" + part.split_once('}').map_or(part, |(_, rest)| rest))
}
