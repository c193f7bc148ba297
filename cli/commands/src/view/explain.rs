//! Views for `job explain`, `alloc why` and `operator whatif`.

use super::metric;
use crate::output;
use api::evaluations::{Metric, Score};
use api::explain::{FailedDeployment, Failure, GroupExplanation, JobExplanation};
use api::whatif::WhatIf;
use sorting::SliceOrder;

pub fn job(job: &JobExplanation, verbose: bool) -> String {
    let head = output::key_values(&[
        ("ID", job.id.clone()),
        ("Namespace", job.namespace.clone()),
        ("Status", job.status.to_string()),
        ("Version", job.version.to_string()),
    ]);
    let groups = job.groups.iter().map(|entry| group(entry, verbose));
    // What has only just begun is evident, and the waits and the groups tell it.
    let attention = job.attention.as_ref().filter(|attention| attention.since.is_some());
    let is_new = |wait: &&String| attention.is_none_or(|attention| !attention.reason.contains(*wait));
    let waits: Vec<_> = job.waits.iter().filter(is_new).cloned().collect();
    let waits = attention
        .map(super::attention::paragraph)
        .into_iter()
        .chain(super::hosts::troubles(job))
        .chain(Some(lines(&waits)).filter(|text| !text.is_empty()));
    // The groups and the waits tell of the present version's failure.
    let earlier = job.failed_deployment.iter().filter(|failed| failed.job_version != job.version);
    let earlier = earlier.map(|failed| failed_deployment(failed, verbose));
    std::iter::once(head).chain(waits).chain(earlier).chain(groups).collect::<Vec<_>>().join("\n\n")
}

fn lines(sentences: &[String]) -> String {
    sentences.iter().map(|one| output::visible(one)).collect::<Vec<_>>().join("\n")
}

/// A failed deployment, with a line for each allocation that failed in it.
pub fn failed_deployment(failed: &FailedDeployment, verbose: bool) -> String {
    let head =
        format!("The deployment of version {} failed: {}", failed.job_version, failed.status_description);
    let failures = failed.failures.iter().map(|one| failure(one, verbose));
    std::iter::once(head).chain(failures).collect::<Vec<_>>().join("\n")
}

/// One line on a failing allocation, with the time of the next attempt if one is set.
pub fn failure(failure: &Failure, verbose: bool) -> String {
    let next = failure.next_attempt.as_deref().and_then(api::time::parse_rfc3339);
    let next = next.map(|at_ns| format!(" Next attempt: {}.", output::absolute(at_ns))).unwrap_or_default();
    let id = output::id(&failure.alloc_id, verbose);
    format!(
        "Allocation {id:?} ({}): {}{next}",
        output::visible(&failure.name),
        output::visible(&failure.reason)
    )
}

fn group(group: &GroupExplanation, verbose: bool) -> String {
    let mut parts = vec![format!("Task Group {:?}: {}", group.name, output::visible(&group.summary))];
    if !group.failures.is_empty() {
        let lines: Vec<_> = group.failures.iter().map(|one| failure(one, verbose)).collect();
        parts.push(format!("Failures\n{}", lines.join("\n")));
    }
    if !group.rules.is_empty() {
        let mut rows = vec![["Rule", "Ruled Out", "Left"].map(str::to_owned)];
        rows.extend(
            group
                .rules
                .iter()
                .map(|rule| [rule.rule.clone(), rule.ruled_out.to_string(), rule.left.to_string()]),
        );
        parts.push(format!("Rules\n{}", output::list(&rows)));
    }
    if !group.missing_drivers.is_empty() {
        parts.push(format!("Missing Drivers\n{}", lines(&group.missing_drivers)));
    }
    if !group.placements.is_empty() {
        let mut rows = vec![["Allocation", "Name", "Node", "Why"].map(str::to_owned)];
        rows.extend(group.placements.iter().map(|placement| {
            [
                output::id(&placement.id, verbose).to_owned(),
                placement.name.clone(),
                placement.node_name.clone(),
                placement.why.clone(),
            ]
        }));
        parts.push(format!("Placements\n{}", output::list(&rows)));
    }
    if !group.nearest.is_empty() {
        let mut rows = vec![["Node ID", "Node", "Missing"].map(str::to_owned)];
        rows.extend(group.nearest.iter().map(|nearest| {
            let lacks = nearest.missing.iter().map(|(what, much)| {
                let unit = if what == "cpu" { "MHz" } else { "MiB" };
                format!("{much} {unit} of {what}")
            });
            let mut lacks: Vec<String> = lacks.collect();
            lacks.extend(lacks.is_empty().then(|| api::explain::LACKS_NO_AMOUNT.to_owned()));
            [output::id(&nearest.node_id, verbose).to_owned(), nearest.node_name.clone(), lacks.join(", ")]
        }));
        parts.push(format!("Nearest Nodes\n{}", output::list(&rows)));
    }
    parts.join("\n\n")
}

/// The scored nodes, best first, with the components of each score.
pub fn scores(metric: &Metric, verbose: bool) -> String {
    let mut all: Vec<&Score> = metric.score_meta_data.iter().flatten().collect();
    all.order_by(|a, b| b.norm_score.total_cmp(&a.norm_score));
    let mut names: Vec<&str> = all.iter().flat_map(|s| s.scores.keys()).map(String::as_str).collect();
    names.order();
    names.dedup();
    let heading = ["Node"].into_iter().chain(names.iter().copied()).chain(["final score"]);
    let mut rows: Vec<Vec<String>> = vec![heading.map(str::to_owned).collect()];
    for score in all {
        let mut row = vec![output::id(&score.node_id, verbose).to_owned()];
        row.extend(names.iter().map(|name| short(score.scores.get(*name).copied().unwrap_or(0.0))));
        row.push(short(score.norm_score));
        rows.push(row);
    }
    output::list(&rows)
}

/// Formats a score with at most three significant digits, as Nomad does.
fn short(score: f64) -> String {
    let text = format!("{score:.3}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// The moves and placement failures of a simulated change.
pub fn whatif(answer: &WhatIf, verbose: bool) -> String {
    let mut parts = Vec::new();
    if answer.moves.is_empty() && answer.hidden_moves == 0 {
        parts.push("Nothing would move".to_owned());
    } else if !answer.moves.is_empty() {
        let mut rows = vec![["Allocation", "Job", "Group", "From", "To", "Why"].map(str::to_owned)];
        rows.extend(answer.moves.iter().map(|entry| {
            [
                output::id(&entry.alloc_id, verbose).to_owned(),
                entry.job_id.clone(),
                entry.group.clone(),
                output::id(&entry.from, verbose).to_owned(),
                output::id(&entry.to, verbose).to_owned(),
                entry.why.clone(),
            ]
        }));
        parts.push(format!("Moves\n{}", output::list(&rows)));
    }
    let hidden = "Allocations of jobs that your token may not read";
    if answer.hidden_moves > 0 {
        parts.push(format!("{hidden}: {} would move, start or stop", answer.hidden_moves));
    }
    if answer.hidden_unplaced > 0 {
        parts.push(format!("{hidden}: {} could not be placed", answer.hidden_unplaced));
    } else if answer.unplaced.is_empty() {
        parts.push("All allocations would be placed".to_owned());
    }
    for unplaced in &answer.unplaced {
        let count = unplaced.count;
        let noun = if count == 1 { "allocation" } else { "allocations" };
        let mut lines = vec![format!(
            "Job {:?}, group {:?}: {count} {noun} could not be placed",
            unplaced.job_id, unplaced.group
        )];
        lines.extend(unplaced.metric.iter().flat_map(|entry| metric::lines(entry, "  ")));
        parts.push(lines.join("\n"));
    }
    parts.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::explain::{Nearest, Placement, Rule};
    use api::whatif::{Move, Unplaced};

    #[test]
    fn a_job_is_explained_group_by_group() {
        let text = |text: &str| text.to_owned();
        let explanation = JobExplanation {
            id: text("web"),
            namespace: text("default"),
            status: "running".into(),
            version: 3,
            groups: vec![GroupExplanation {
                name: text("g"),
                summary: text(
                    "1 of 2 are placed; no node has enough capacity, and the nearest, n2, lacks 40 MiB of memory",
                ),
                rules: vec![Rule { rule: text("datacenter is dc1"), ruled_out: 1, left: 2 }],
                placements: vec![Placement {
                    id: text("c678d685-3afd-de3a-07d5-000938ae6183"),
                    name: text("web.g[0]"),
                    node_name: text("n1"),
                    why: text("best of 2"),
                    ..Placement::default()
                }],
                nearest: vec![Nearest {
                    node_id: text("b08ef1e9-44c3-05be-dc50-951a897f323e"),
                    node_name: text("n2"),
                    missing: [(text("memory"), 40)].into(),
                }],
                ..GroupExplanation::default()
            }],
            ..JobExplanation::default()
        };
        assert_eq!(
            job(&explanation, false),
            "ID        = web\nNamespace = default\nStatus    = running\nVersion   = 3\n\n\
             Task Group \"g\": 1 of 2 are placed; no node has enough capacity, and the nearest, n2, lacks 40 MiB of memory\n\n\
             Rules\nRule               Ruled Out  Left\ndatacenter is dc1  1          2\n\n\
             Placements\nAllocation  Name      Node  Why\nc678d685    web.g[0]  n1    best of 2\n\n\
             Nearest Nodes\nNode ID   Node  Missing\nb08ef1e9  n2    40 MiB of memory"
        );
    }

    #[test]
    fn whatif_lists_moves_and_placement_failures() {
        assert_eq!(
            whatif(&WhatIf::default(), false),
            "Nothing would move\n\nAll allocations would be placed"
        );
        assert_eq!(
            whatif(&WhatIf { hidden_moves: 3, hidden_unplaced: 2, ..WhatIf::default() }, false),
            "Allocations of jobs that your token may not read: 3 would move, start or stop\n\n\
             Allocations of jobs that your token may not read: 2 could not be placed"
        );
        let answer = WhatIf {
            moves: vec![Move {
                alloc_id: "c678d685-3afd-de3a-07d5-000938ae6183".to_owned(),
                job_id: "web".to_owned(),
                group: "g".to_owned(),
                from: "n1".to_owned(),
                to: "n2".to_owned(),
                why: "alloc is being migrated".to_owned(),
                ..Move::default()
            }],
            unplaced: vec![Unplaced {
                job_id: "db".to_owned(),
                group: "g".to_owned(),
                count: 1,
                metric: Some(Metric::default()),
                ..Unplaced::default()
            }],
            ..WhatIf::default()
        };
        assert_eq!(
            whatif(&answer, false),
            "Moves\nAllocation  Job  Group  From  To  Why\n\
             c678d685    web  g      n1    n2  alloc is being migrated\n\n\
             Job \"db\", group \"g\": 1 allocation could not be placed\n  * No nodes were eligible for evaluation"
        );
    }
}
