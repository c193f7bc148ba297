//! `secret` blocks: what each one asks for, and the values that `${secret.block.key}` stands for.

use std::collections::BTreeMap;

use mistakes::references::named;
use model::job::{Secret, SecretProvider, Task, Template};
use serde_json::Value;

use super::config::TaskSite;
use super::interpolate::Variables;
use super::kept;

/// The file with the values, by `block.key`.
const FILE: &str = "held/secret_blocks.json";

/// Why a task does not get its secrets. No message has a value.
#[derive(Debug, thiserror::Error)]
pub(super) enum SecretError {
    #[error("the secret {0:?} has no keys; with Vault, see whether its engine is kv or kv_v2")]
    NoKeys(String),
    #[error("the task names ${{{0}}}, but the secret has no such key")]
    UnknownKey(String),
    #[error("cannot keep the values: {0}")]
    Keep(#[from] std::io::Error),
}

/// A template whose text is the secret as a JSON object.
pub(super) fn query(block: &Secret, variables: &Variables<'_>) -> Template {
    let setting = |key| variables.text(block.config.get(key).and_then(Value::as_str).unwrap_or_default());
    let path = variables.text(&block.path);
    // A JSON string is also a quoted text of templates, so a path cannot add an action.
    let embedded_tmpl = if block.provider == SecretProvider::Nomad {
        format!("{{{{ toJSON (nomadVar {}) }}}}", Value::from(format!("{path}@{}", setting("namespace"))))
    } else {
        let data = if setting("engine") == "kv_v2" { ".Data.data" } else { ".Data" };
        format!("{{{{ with secret {} }}}}{{{{ toJSON {data} }}}}{{{{ end }}}}", Value::from(path))
    };
    Template { embedded_tmpl, ..Template::default() }
}

/// Adds the keys of a block's secret, which is a JSON object, to `values`.
pub(super) fn add(
    values: &mut BTreeMap<String, String>,
    block: &Secret,
    secret: Value,
) -> Result<(), SecretError> {
    let Value::Object(items) = secret else { return Err(SecretError::NoKeys(block.name.clone())) };
    let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    values.extend(items.into_iter().map(|(key, value)| (format!("{}.{key}", block.name), text(value))));
    Ok(())
}

/// Keeps the values of all the task's blocks for [`values`].
pub(super) fn keep(site: &TaskSite, values: &BTreeMap<String, String>) -> Result<(), SecretError> {
    if let Some(name) = unknown_key(&site.task, values) {
        return Err(SecretError::UnknownKey(name));
    }
    Ok(kept::write(&site.dirs, FILE, values)?)
}

/// A reference that would reach the task as it is written, in the place of a password.
fn unknown_key(task: &Task, values: &BTreeMap<String, String>) -> Option<String> {
    let mut task = task.clone();
    task.templates.0.iter_mut().for_each(|template| template.embedded_tmpl.clear());
    let is_unknown = |key: &str| {
        let block = key.split('.').next().unwrap_or_default();
        !values.contains_key(key) && task.secrets.iter().any(|secret| secret.name == block)
    };
    let texts = serde_json::to_string(&task).ok()?;
    named(&texts).find(|name| name.strip_prefix("secret.").is_some_and(is_unknown)).map(str::to_owned)
}

/// True if the values of the last start are still there. A reboot loses them.
pub(super) fn are_kept(site: &TaskSite) -> bool {
    kept::read::<BTreeMap<String, String>>(&site.dirs, FILE).is_some()
}

/// The values that were fetched for the task's last start.
pub(super) fn values(site: &TaskSite) -> BTreeMap<String, String> {
    let kept = (!site.task.secrets.is_empty()).then(|| kept::read(&site.dirs, FILE));
    kept.flatten().unwrap_or_default()
}
