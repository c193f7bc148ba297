//! The ids that a path cannot address unless its slashes are escaped, which not every client does.

/// What follows a job's id in the API's paths. A test compares this with the routes.
pub const JOB_ROUTES: [&str; 20] = [
    "action",
    "actions",
    "allocations",
    "deployment",
    "deployments",
    "dispatch",
    "dispatch/payload",
    "evaluate",
    "evaluations",
    "explain",
    "periodic/force",
    "plan",
    "revert",
    "scale",
    "services",
    "stable",
    "submission",
    "summary",
    "tag",
    "versions",
];

pub(crate) fn warning(id: &str) -> Option<String> {
    if id.split('/').any(|part| matches!(part, "." | "..")) {
        return Some(format!(
            "Job ID {id:?} has a part \".\" or \"..\", which many clients remove from a path"
        ));
    }
    let takes = |route: &&&str| {
        let before = id.strip_suffix(**route).and_then(|rest| rest.strip_suffix('/'));
        before.is_some_and(|before| **route != "tag" || before.rsplit('/').nth(1) == Some("versions"))
    };
    let route = JOB_ROUTES.iter().find(takes)?;
    Some(format!(
        "Job ID {id:?} ends with \"/{route}\", which the API takes for a route unless a client escapes the slash"
    ))
}
