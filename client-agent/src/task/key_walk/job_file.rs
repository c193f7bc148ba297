//! Writes a job file from paths and their values.

use std::collections::{BTreeMap, BTreeSet};

/// The smallest job.
const BASE: [(&str, &str); 1] = [("group.task.driver", "\"docker\"")];

/// The label of each block that needs one, by the end of its path. `task_u` is a second task.
const LABELS: [(&str, &str); 14] = [
    ("envoy_gateway_bind_addresses", "a"),
    (".multiregion.region", "global"),
    (".group", "g"),
    (".task", "t"),
    (".task_u", "u"),
    (".task.scaling", "cpu"),
    (".depends_on", "other"),
    (".volume", "v"),
    (".port", "p"),
    (".reserved_ports", "r"),
    (".action", "a"),
    (".secret", "s"),
    (".device", "gpu"),
    (".target", "dc2"),
];

/// The value `none` leaves an attribute out, and keeps its block.
pub(super) fn text(settings: &BTreeMap<String, String>) -> String {
    let given = settings.iter().map(|(path, value)| (path.as_str(), value.as_str()));
    format!("job \"j\" {{\n{}}}\n", body("", &BASE.into_iter().chain(given).collect()))
}

fn body(place: &str, settings: &BTreeMap<&str, &str>) -> String {
    let attributes = settings.iter().filter(|(path, value)| !path.contains('.') && **value != "none");
    let mut lines: Vec<String> = attributes.map(|(name, value)| format!("{name} = {value}\n")).collect();
    let blocks: BTreeSet<&str> = settings.keys().filter_map(|path| Some(path.split_once('.')?.0)).collect();
    for name in blocks {
        let place = format!("{place}.{name}");
        let kind = name.trim_end_matches("_u");
        let label = LABELS.iter().find(|(end, _)| place.ends_with(end));
        let label = label.map(|(_, label)| format!("{label:?} ")).unwrap_or_default();
        let inner = settings
            .iter()
            .filter_map(|(path, value)| Some((path.strip_prefix(name)?.strip_prefix('.')?, *value)));
        lines.push(format!("{kind} {label}{{\n{}}}\n", body(&place, &inner.collect())));
    }
    lines.concat()
}
