//! Types of the `explain` API, a Drover extension that explains a job's placement or an evaluation's decisions.

use std::collections::BTreeMap;

use crate::evaluations::{Metric, Score, Updates};
use crate::shape::shape;

shape! {
    JobExplanation {
        "Groups" groups: Vec<GroupExplanation>,
        "ID" id: String,
        "Index" index: u64,
        "Namespace" namespace: String,
        "Status" status: String,
        "Version" version: u64,
    }
    /// One group: where its allocations are, and which nodes could take one more.
    GroupExplanation {
        "Alive" alive: i64,
        "Best" best: Vec<Score>,
        "Done" done: i64,
        "Name" name: String,
        "Nearest" nearest: Vec<Nearest>,
        "Placements" placements: Vec<Placement>,
        "Rules" rules: Vec<Rule>,
        "Summary" summary: String,
        "Wanted" wanted: i64,
    }
    /// One feasibility rule, in evaluation order, with the number of nodes that it excludes and leaves.
    Rule { "Left" left: u64, "Rule" rule: String, "RuledOut" ruled_out: u64 }
    /// A feasible node and the resources that it lacks: `cpu` in MHz, `memory` and `disk` in MiB.
    Nearest {
        "Missing" missing: BTreeMap<String, i64>,
        "NodeID" node_id: String,
        "NodeName" node_name: String,
    }
    /// An allocation with the metrics of its placement.
    Placement {
        "EvalID" eval_id: String,
        "ID" id: String,
        "Name" name: String,
        "NodeID" node_id: String,
        "NodeName" node_name: String,
        "Score" score: Option<Score>,
        "Why" why: String,
    }
    EvaluationExplanation {
        "Groups" groups: BTreeMap<String, EvaluatedGroup>,
        "ID" id: String,
        "JobID" job_id: String,
        "Namespace" namespace: String,
        "SnapshotIndex" snapshot_index: u64,
        "Status" status: String,
        "StatusDescription" status_description: String,
        "TriggeredBy" triggered_by: String,
    }
    /// An evaluation's result for one group.
    EvaluatedGroup {
        "Failed" failed: Option<Metric>,
        "Placed" placed: Option<Metric>,
        "Placements" placements: Vec<Placement>,
        "Queued" queued: i64,
        "Updates" updates: Option<Updates>,
    }
}

impl GroupExplanation {
    /// The explanation in one sentence.
    pub fn summarize(&self) -> String {
        if self.wanted == 0 && self.alive == 0 && self.done == 0 {
            return "no allocations are desired".to_owned();
        }
        let mut placed = format!("{} of {} are placed", self.alive, self.wanted);
        if self.done > 0 {
            placed.push_str(&format!(", and {} have completed", self.done));
        }
        if self.alive.saturating_add(self.done) >= self.wanted {
            return placed;
        }
        if !self.best.is_empty() {
            return format!("{placed}; capacity is available, and the next evaluation will use it");
        }
        if let Some(nearest) = self.nearest.first() {
            let unit = |dimension: &str| if dimension == "cpu" { "MHz" } else { "MiB" };
            let missing =
                nearest.missing.iter().map(|(name, much)| format!("{much} {} of {name}", unit(name)));
            let missing: Vec<_> = missing.collect();
            let lacks =
                if missing.is_empty() { "a port, core or device".to_owned() } else { missing.join(" and ") };
            return format!(
                "{placed}; no node has enough capacity, and the nearest, {}, lacks {lacks}",
                nearest.node_name
            );
        }
        let last = self.rules.iter().find(|rule| rule.left == 0);
        match last {
            Some(rule) => format!("{placed}; no node is left after: {}", rule.rule),
            None => placed,
        }
    }
}
