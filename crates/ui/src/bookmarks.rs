//! Redirects the URLs of Nomad's interface whose parameters have other names here.

use crate::url::{Url, encode};

/// The first segment of a path, Nomad's parameter there, and ours.
const PARAMETERS: [(&str, &str, &str); 4] = [
    ("evaluations", "searchTerm", "search"),
    ("jobs", "clientclass", "class"),
    ("storage", "dhvFilter", "search"),
    ("topology", "status", "state"),
];
/// A value of `sort` in Nomad, our column, and whether Nomad sorts it downwards if `desc` is missing.
const COLUMNS: [(&str, &str, bool); 13] = [
    ("createTime", "created", true),
    ("hasPlacementFailures", "placement failures", true),
    ("job.name", "job", true),
    ("jobVersion", "version", true),
    ("node.id", "id", false),
    ("node.name", "name", false),
    ("node.shortId", "client", true),
    ("nodePool", "node pool", true),
    ("shortId", "id", true),
    ("statusIndex", "status", true),
    ("submitTime", "submitted", false),
    ("taskGroupName", "task group", true),
    ("triggeredBy", "triggered by", true),
];

/// Our URL for the same view, if it differs.
pub(crate) fn redirect(url: &Url) -> Option<String> {
    // Nomad shows the logs of `ALLOCATION-TASK` beside the page.
    if let Some((alloc, task)) = url.param("activeTask").split_at_checked(uuid::fmt::Hyphenated::LENGTH)
        && let Some(task) = task.strip_prefix('-')
    {
        return Some(format!("/ui/allocations/{}/{}/logs", encode(alloc), encode(task)));
    }
    let mut changes = Vec::new();
    for (section, theirs, ours) in PARAMETERS {
        if url.has(theirs) && url.segments().first() == Some(&section) {
            changes.extend([(theirs, ""), (ours, url.param(theirs))]);
        }
    }
    if let Some((_, ours, descends)) = COLUMNS.iter().find(|(theirs, ..)| *theirs == url.param("sort")) {
        changes.push(("sort", ours));
        changes.extend((*descends && !url.has("desc")).then_some(("desc", "true")));
    }
    (!changes.is_empty()).then(|| url.with(&changes))
}
