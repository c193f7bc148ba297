//! Shows tests what a template gives, without a server or a running task.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use model::job::Template;
use tokio::time::Instant;

use super::super::{Site, change_script};
use super::render::{Occasion, Stage, render};
use super::{Change, Debounce, Effects};

/// Renders the template, and returns its file's place, mode, owner and content, or the error.
pub(crate) fn file(template: &Template, site: &Site) -> String {
    let occasion = Occasion { stage: Stage::BeforeStart, expects: false, last: None, again: false };
    if let Err(fault) = render(template, site, &BTreeMap::new(), &Default::default(), occasion) {
        return fault.to_string();
    }
    let path = site.root.path().join(site.locate(&template.dest_path).unwrap());
    let (found, text) = (std::fs::metadata(&path).unwrap(), std::fs::read_to_string(&path).unwrap());
    format!("{} {:o} {}:{} {text}", path.display(), found.mode(), found.uid(), found.gid())
}

/// When a change of the template's data is rendered, and what is then done to the task.
pub(crate) fn reaction(template: &Template, site: &Site) -> String {
    let first = Instant::now();
    let due = |ms| {
        Debounce { first, last: first + Duration::from_millis(ms) }.due(template, &site.settings) - first
    };
    let mut effects = Effects::default();
    effects.add(template, &|| 1.0);
    // The pause is counted from the clock, so only whole hours of it are compared.
    let splay_hours = effects.at.map(|at| (at - first).as_secs() / 3600);
    let rolling = effects.take_rolling();
    let (mut changes, scripts) = effects.split();
    changes.extend(rolling);
    let scripts = scripts.iter().map(|script| {
        let after = change_script::script_outcome(script, &Ok(1));
        let fails = after.iter().any(|change| matches!(change, Change::Fail(_)));
        (&script.command, &script.args, change_script::timeout(script), fails)
    });
    format!("{:?} {splay_hours:?} {changes:?} {:?}", [0, 60_000].map(due), scripts.collect::<Vec<_>>())
}
