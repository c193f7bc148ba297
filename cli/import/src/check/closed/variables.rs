//! Guesses which variables of its agent a task reads. A program may read others that its job never names. Pure.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::check::dependents::{add_text, each};
use crate::check::string;

/// The beginnings of the names that a task still gets, or that its node or its shell sets.
const GIVEN: &str =
    "NOMAD_ CONSUL_ VAULT_ LC_ LANG TZ PATH HOME USER PWD HOSTNAME RANDOM SECONDS PPID UID BASH IFS TMPDIR";

/// The names in upper case that the task reads and does not set.
pub(super) fn of_the_agent(task: &Value) -> Vec<String> {
    let driver = string(&task["Driver"]);
    if driver == "raw_exec" {
        return Vec::new();
    }
    let (mut options, mut templates) = (String::new(), String::new());
    add_text(&mut options, &task["Config"], false);
    add_text(&mut options, &task["Env"], false);
    each(&task["Templates"]).for_each(|template| add_text(&mut templates, &template["EmbeddedTmpl"], false));
    // A container's shell has never had the agent's variables.
    let in_options: &[&str] = if matches!(driver, "docker" | "podman") { &["${"] } else { &["${", "$"] };
    let in_templates = ["env \"", "env `", "mustEnv \"", "envOrDefault \""];
    let read = in_options.iter().flat_map(|start| after(&options, start));
    let read =
        BTreeSet::from_iter(read.chain(in_templates.iter().flat_map(|start| after(&templates, start))));
    let is_set = |name: &str| [&options, &templates].iter().any(|text| text.contains(&format!("{name}=")));
    let is_given = |name: &str| GIVEN.split(' ').any(|start| name.starts_with(start));
    read.into_iter().filter(|name| !is_set(name) && !is_given(name)).map(str::to_owned).collect()
}

fn after<'a>(text: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    let words = text.split(start).skip(1);
    let names = words.filter_map(|rest| {
        rest.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').next()
    });
    names.filter(|name| {
        name.starts_with(|letter: char| letter.is_ascii_uppercase()) && !name.contains(char::is_lowercase)
    })
}
