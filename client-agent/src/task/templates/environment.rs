//! The variables that a task gets from its templates with `env = true`, within one limit for all of them.

use std::collections::BTreeMap;

use model::job::Template;
use template::env_file;

use super::site::Site;

/// Linux gives a new process no more than this by default.
const BYTES_MAX: u64 = 2 << 20;

fn past_the_limit() -> String {
    format!("the templates with env = true give more than {} MiB", BYTES_MAX >> 20)
}

/// The variables of one file.
pub(super) fn read(bytes: &[u8]) -> Result<BTreeMap<String, String>, String> {
    if bytes.len() as u64 > BYTES_MAX {
        return Err(past_the_limit());
    }
    env_file::read(&String::from_utf8_lossy(bytes))
}

/// Reads the rendered files, which the task may have changed since. Later templates override earlier ones.
///
/// # Errors
///
/// The files together are past the limit.
pub(crate) fn environment(templates: &[Template], site: &Site) -> Result<BTreeMap<String, String>, String> {
    let (mut variables, mut left) = (BTreeMap::new(), BYTES_MAX);
    let Ok(tree) = site.root.open() else { return Ok(variables) };
    for template in templates.iter().filter(|template| template.envvars) {
        let Some(bytes) = site.locate(&template.dest_path).ok().and_then(|place| tree.read(place).ok())
        else {
            continue;
        };
        left = left.checked_sub(bytes.len() as u64).ok_or_else(past_the_limit)?;
        // An invalid file has already failed the task's preparation.
        variables.extend(read(&bytes).unwrap_or_default());
    }
    Ok(variables)
}
