//! Rendering one template of a task and writing its file. May take seconds, and blocks meanwhile.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ::template::{Options, Query, Remote};
use model::job::Template;
use proto::v1::Told;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use workdir::Dir;

use super::data::{Data, read_any};
use super::remote::RemoteData;
use super::site::Site;
use super::{environment, files};

/// SHA-256 of what a template has read, and of the text that it gave.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Digests {
    data: [u8; 32],
    pub(super) text: [u8; 32],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// The caller wants the text, and no file.
    InMemory,
    /// The caller only wants to know which of the servers' data is missing.
    Rehearsal,
    BeforeStart,
    Running {
        /// The task's process, if it sees files through overlays.
        overlay_pid: Option<i32>,
    },
}

/// When a template is rendered, and after what.
#[derive(Debug, Clone, Copy)]
pub(super) struct Occasion {
    pub(super) stage: Stage,
    /// See [`Data`].
    pub(super) expects: bool,
    pub(super) last: Option<Digests>,
    /// `last` is from this start of the task.
    pub(super) again: bool,
}

/// The result of rendering one template.
#[derive(Default)]
pub(super) struct Outcome {
    /// The template's dependencies.
    pub(super) queries: BTreeSet<Query>,
    pub(super) remotes: BTreeSet<Remote>,
    /// Data that is not available yet. If there is any, the file is unchanged.
    pub(super) missing: BTreeSet<String>,
    /// The file's content changed.
    pub(super) changed: bool,
    /// `None` while data is missing, and if the data is the last.
    pub(super) digests: Option<Digests>,
    /// Only for [`Stage::InMemory`].
    pub(super) text: Option<Vec<u8>>,
}

/// Renders a template and writes its file if no data is missing. The file is left alone if the text is the last one,
/// which preserves the task's own edits. Within one start, that also holds if the data is the last: neither the time
/// nor a renewed token is a reason to disturb it.
///
/// # Errors
///
/// The message for the task event, in Nomad's wording.
pub(super) fn render(
    template: &Template,
    site: &Site,
    told: &BTreeMap<Query, Arc<Told>>,
    remote: &RemoteData,
    Occasion { stage, expects, last, again }: Occasion,
) -> Result<Outcome, Fault> {
    let failed = |why: String| Fault::Permanent(format!("Template failed: {why}"));
    let tree = site.root.open().map_err(|error| failed(error.to_string()))?;
    let (name, text) = text(template, site, &tree).map_err(Fault::Retriable)?;
    let delimiter = |given: &Option<String>| given.clone().unwrap_or_default();
    let parsed = ::template::Template::for_task(
        &text,
        &delimiter(&template.left_delim),
        &delimiter(&template.right_delim),
    );
    let parsed = parsed.map_err(|error| failed(format!("{name}: parse: {error}")))?;
    let options = Options {
        namespace: &site.namespace,
        region: &site.region,
        error_on_missing_key: template.err_missing_key,
        denied: &site.settings.function_denylist,
    };
    let data =
        Data { site, tree: &tree, told, remote, expects, files: Sha256::new_with_prefix(&text).into() };
    let rendered = parsed.render(&data, options);
    let outcome = Outcome {
        queries: rendered.queries,
        remotes: rendered.remotes,
        missing: rendered.missing,
        ..Outcome::default()
    };
    if !outcome.missing.is_empty() || stage == Stage::Rehearsal {
        // A render error may disappear once the missing data arrives.
        return Ok(outcome);
    }
    let bytes = rendered.text.map_err(|error| failed(format!("{name}: execute: {error}")))?;
    let bytes = super::stray_bytes::put_back(&text, bytes);
    if stage == Stage::InMemory {
        return Ok(Outcome { text: Some(bytes), ..outcome });
    }
    let place = site.locate(&template.dest_path).map_err(failed)?;
    let seen = site.root.path().join(&place).display().to_string();
    let digests = Digests {
        data: data.digest(&outcome.queries, &outcome.remotes),
        text: Sha256::digest(&bytes).into(),
    };
    let last = last.filter(|last| has_file(&tree, &place, Some(last)));
    if again && last.is_some_and(|last| last.data == digests.data) {
        return Ok(outcome);
    }
    let overlay_pid = match stage {
        Stage::Running { overlay_pid } => overlay_pid,
        Stage::InMemory | Stage::Rehearsal | Stage::BeforeStart => None,
    };
    let writer = files::Writer { site, tree: &tree, overlay_pid, template: &name };
    rendered.files.iter().try_for_each(|file| writer.extra(file))?;
    let changed =
        last.is_none_or(|last| last.text != digests.text) && writer.destination(template, &place, &bytes)?;
    if template.envvars {
        environment::read(&bytes).map_err(|error| {
            let file = format!("error parsing env template {seen:?}");
            Fault::Permanent(format!("Template failed to read environment variables: {file}: {error}"))
        })?;
    }
    Ok(Outcome { changed, digests: Some(digests), ..outcome })
}

/// True if a template's file is there. A power cut can leave it empty although its `last` digests have reached the disk.
pub(super) fn has_file(tree: &Dir, place: &std::path::Path, last: Option<&Digests>) -> bool {
    let had_text = || last.is_some_and(|last| last.text != <[u8; 32]>::from(Sha256::digest([])));
    tree.find(place).is_ok_and(|file| file.metadata().len() > 0 || !had_text())
}

/// A template failure, with the message for the task event.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Fault {
    /// The template or its data is wrong: the task ends, whatever its restart policy says.
    #[error("{0}")]
    Permanent(String),
    /// The file cannot be written, for example because the disk is full. A running task goes on with the one that it has.
    #[error("{0}")]
    Unwritten(String),
    /// The source file is missing. The restart policy applies.
    #[error("{0}")]
    Retriable(String),
}

/// The template's text, and its name in messages.
fn text(template: &Template, site: &Site, tree: &Dir) -> Result<(String, String), String> {
    mistakes::templates::has_one_text(template)?;
    if template.source_path.is_empty() {
        return Ok(("(dynamic)".to_owned(), template.embedded_tmpl.clone()));
    }
    if let Some(path) = site.on_machine(&template.source_path).filter(|_| site.settings.disable_file_sandbox)
    {
        let seen = path.display().to_string();
        match read_any(&path) {
            // An absolute path may also be meant below the task's directory.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(format!("failed to read template: {seen}: {error}")),
            Ok(bytes) => return Ok((seen, super::stray_bytes::to_text(&bytes))),
        }
    }
    let place = site.locate(&template.source_path)?;
    let seen = site.root.path().join(&place).display().to_string();
    let bytes = tree.read(&place).map_err(|error| {
        let why = match error.kind() {
            std::io::ErrorKind::NotFound => "no such file or directory".to_owned(),
            _ => files::explain(&error),
        };
        // The path is that within the allocation's directory, as Nomad shows it.
        let place = format!("/{}", place.display());
        format!("failed to read template: failed to open source file {place:?}: open {place}: {why}")
    })?;
    Ok((seen, super::stray_bytes::to_text(&bytes)))
}
