//! Job file templates, stored as variables under `nomad/job-templates`.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::http::path_segment;
use api::variables::VariableDecrypted;

const DIRECTORY: &str = "nomad/job-templates";

/// The item that holds the text.
const ITEM: &str = "template";

/// Prints the names of all templates.
pub(super) async fn list(general: &General, console: Console) -> Result<u8, Failure> {
    let client = client(general)?;
    let prefix = format!("{DIRECTORY}/");
    let (answer, _) = client
        .get_typed::<Vec<VariableDecrypted>>("/v1/vars", &[("prefix", &prefix)])
        .await
        .map_err(|e| Failure::because("Error retrieving job templates from the server; unable to read variables at path nomad/job-templates/", &e))?;
    let paths = answer.iter().map(|variable| &variable.path);
    let names: Vec<&str> = paths.filter_map(|path| path.strip_prefix(&prefix)).collect();
    if names.is_empty() {
        return Err(Failure::new(format!("No variables in {DIRECTORY}")));
    }
    console.line("Use drover job init -template=<template> with any of the following:");
    for name in names {
        console.line(format!("  {name}"));
    }
    Ok(0)
}

/// Fetches the text of a template.
pub(super) async fn text(general: &General, name: &str) -> Result<String, Failure> {
    let client = client(general)?;
    let path = format!("/v1/var/{DIRECTORY}/{}", path_segment(name));
    let answer = client.get_typed::<VariableDecrypted>(&path, &[]).await;
    let (variable, _) = answer.map_err(|error| match error.is_not_found() {
        true => Failure::new(format!("Template {name:?} not found: there is no variable {DIRECTORY}/{name}")),
        false => Failure::because("Error retrieving the job template", &error),
    })?;
    match variable.items.unwrap_or_default().remove(ITEM).filter(|text| !text.is_empty()) {
        Some(text) => Ok(text),
        None => Err(Failure::new(format!("The variable {DIRECTORY}/{name} has no item {ITEM:?}"))),
    }
}
