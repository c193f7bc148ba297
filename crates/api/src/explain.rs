//! Types of the `explain` API, a Drover extension that explains a job's placement or an evaluation's decisions.

use std::collections::BTreeMap;

use model::{JobStatus, Reported};

use crate::evaluations::{Metric, Score, Updates};
use crate::shape::shape;

/// The rule, and the key of `ConstraintFiltered`, under which nodes without a task's driver are counted.
pub const MISSING_DRIVERS: &str = "missing drivers";

/// How much of a crashed task's standard error a client asks its node for. The servers store none of it.
pub const LAST_ERRORS_BYTES: usize = 2048;
/// The streams of a crashed task, each with its words. Many programs log only to the second.
pub const LAST_ERRORS_STREAMS: [(&str, &str); 2] =
    [("stderr", "standard error"), ("stdout", "standard output")];
/// What a node lacks that has enough CPU, memory and disk.
pub const LACKS_NO_AMOUNT: &str = "a port, core or device";

/// The lines of that text which are shown. A task that restarts repeats itself.
pub fn last_errors(text: &str) -> Vec<&str> {
    const LINES_MAX: usize = 10;
    let mut lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()));
    lines.dedup();
    lines.split_off(lines.len().saturating_sub(LINES_MAX))
}

model::keywords! {
    /// How a wait will end.
    Outlook {
        Note = "note",
        Passing = "passing",
        Attention = "attention",
        Stopped = "stopped",
    }
}

shape! {
    /// Why a job's allocations are where they are, and what the job waits for.
    JobExplanation like crate::job::Job {
        /// Why the job needs attention, if it does.
        "Attention" attention: Option<crate::attention::Attention>,
        /// The failed deployment of this version or of the one before it, if any.
        "FailedDeployment" failed_deployment: Option<FailedDeployment>,
        /// One entry for each group.
        "Groups" groups: Vec<GroupExplanation>,
        /// Why the job will not reach its desired allocations by itself. Empty while it may.
        "Halted" halted: String,
        /// Why each of the job's first ten hosts that need attention does.
        "HostTroubles" host_troubles: Vec<String> = empty,
        "ID" id: String,
        "Index" index: u64,
        /// The ids of the protected allocations that a drain cannot move, while all other members of their groups serve.
        "KeptByDrain" kept_by_drain: Vec<String> = empty,
        "Namespace" namespace: String,
        /// The ids of the running allocations that do not serve, which every stop takes first.
        "NotServing" not_serving: Vec<String> = empty,
        /// The entries of `Waits`, each with its kind and its outlook.
        "Notices" notices: Vec<Notice>,
        /// If a stopped rolling restart halts the job, the ids of the allocations that have stopped it.
        "RestartStoppedBy" restart_stopped_by: Vec<String> = empty,
        /// True if the job has its allocations and waits for nothing.
        "Settled" settled: Option<bool>,
        "Status" status: Reported<JobStatus>,
        "Version" version: u64,
        /// What the job, its deployment, its moves and its restarts wait for, in words.
        "Waits" waits: Vec<String>,
    }
    /// One thing that a job waits for, or that its owner should know.
    Notice as "JobNotice" {
        /// What it is about, such as `dependency`, `queue`, `deployment`, `move` or `restart`. More kinds may come.
        "Kind" kind: String,
        /// `note` is no wait, `passing` ends by itself, `attention` ends when a user acts, and `stopped` has gone wrong.
        "Outlook" outlook: Outlook,
        /// Whole sentences.
        "Text" text: String,
    }
    /// The failed deployment of the present version or of the one before it, with the allocations that failed.
    FailedDeployment {
        /// The allocations that failed.
        "Failures" failures: Vec<Failure>,
        /// The id of the deployment.
        "ID" id: String,
        "JobVersion" job_version: u64,
        "StatusDescription" status_description: String,
    }
    /// An allocation that has failed or restarts.
    Failure as "AllocFailure" {
        "AllocID" alloc_id: String,
        /// The exit code of the task, if it exited.
        "ExitCode" exit_code: Option<i64>,
        "JobVersion" job_version: u64,
        /// The name of the allocation.
        "Name" name: String,
        /// When it is restarted or replaced, in RFC 3339. Null if no time is set.
        "NextAttempt" next_attempt: Option<String>,
        "NodeName" node_name: String,
        /// The cause, in words.
        "Reason" reason: String,
        /// How often the task was restarted.
        "Restarts" restarts: u64,
        /// The task that failed.
        "Task" task: String,
    }
    /// One group: where its allocations are, and which nodes could take one more.
    GroupExplanation {
        /// How many allocations have not ended.
        "Alive" alive: i64,
        /// The best nodes for one more allocation.
        "Best" best: Vec<Score>,
        /// How many allocations of a batch job have succeeded.
        "Done" done: i64,
        /// Allocations that have failed or restart.
        "Failures" failures: Vec<Failure>,
        /// Which drivers the nodes lack, and why.
        "MissingDrivers" missing_drivers: Vec<String>,
        /// The name of the group.
        "Name" name: String,
        /// If no node has the capacity, those that lack the least.
        "Nearest" nearest: Vec<Nearest>,
        /// The allocations that have not ended.
        "Placements" placements: Vec<Placement>,
        /// How many allocations of the present version run and pass their checks, or have succeeded.
        "Ready" ready: Option<i64>,
        /// The steps from all nodes to those that could take one more allocation.
        "Rules" rules: Vec<Rule>,
        /// The state of the group, in words.
        "Summary" summary: String,
        /// How many allocations the group should have.
        "Wanted" wanted: i64,
    }
    /// One rule that excludes nodes, in the order in which the scheduler applies them.
    Rule as "FeasibilityRule" {
        /// How many nodes remain after it.
        "Left" left: u64,
        /// The rule, in words.
        "Rule" rule: String,
        /// How many nodes it excludes.
        "RuledOut" ruled_out: u64,
    }
    /// A node that meets the constraints and lacks capacity.
    Nearest as "NearestNode" {
        /// What it lacks: `cpu` in MHz, `memory` and `disk` in MiB.
        "Missing" missing: BTreeMap<String, i64>,
        "NodeID" node_id: String,
        "NodeName" node_name: String,
    }
    /// An allocation, and why it is on its node.
    Placement {
        /// The evaluation that placed it.
        "EvalID" eval_id: String,
        /// The id of the allocation.
        "ID" id: String,
        /// The name of the allocation.
        "Name" name: String,
        "NodeID" node_id: String,
        "NodeName" node_name: String,
        /// The score that its node had.
        "Score" score: Option<Score>,
        /// The reason, in words.
        "Why" why: String,
    }
    /// What an evaluation saw and decided.
    EvaluationExplanation like crate::evaluations::Evaluation {
        /// The result by the name of the group.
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
        /// What the scheduler saw when it found no node.
        "Failed" failed: Option<Metric>,
        /// What the scheduler saw when it placed an allocation.
        "Placed" placed: Option<Metric>,
        /// The allocations that it placed.
        "Placements" placements: Vec<Placement>,
        /// How many allocations still wait for a node.
        "Queued" queued: i64,
        /// What it set out to do.
        "Updates" updates: Option<Updates>,
    }
}

impl JobExplanation {
    /// True if a batch job has ended, has had work, and all of that has succeeded.
    pub fn has_done_its_work(&self) -> bool {
        self.status == JobStatus::Dead
            && self.groups.iter().any(|group| group.wanted > 0)
            && self.groups.iter().all(GroupExplanation::is_reached)
    }
}

impl GroupExplanation {
    /// True if all that it wants runs or has succeeded.
    pub fn is_reached(&self) -> bool {
        self.ready >= Some(self.wanted)
    }

    /// The explanation in one line. `halted` is that of the job.
    pub fn summarize(&self, halted: &str) -> String {
        if self.wanted == 0 && self.alive == 0 && self.done == 0 {
            // A system job desires one on each node that fits, so its owner has to learn why none does.
            let none = "no allocations are desired".to_owned();
            return if self.best.is_empty() && self.nearest.is_empty() {
                self.with_shortage(none)
            } else {
                none
            };
        }
        let mut placed = format!("{} of {} are placed", self.alive.saturating_add(self.done), self.wanted);
        if self.done > 0 {
            let verb = if self.done == 1 { "has" } else { "have" };
            placed.push_str(&format!(", and {} {verb} completed", self.done));
        }
        let short = self.alive.saturating_add(self.done) < self.wanted;
        let failure = self.failures.first().map(|failure| failure.reason.as_str());
        // Free capacity is no explanation while a failure or an operator holds the group back.
        let cause = failure.or(Some(halted).filter(|why| short && !why.is_empty()));
        let placement = if short && (cause.is_none() || (self.best.is_empty() && halted.is_empty())) {
            self.with_shortage(placed)
        } else {
            placed
        };
        cause.map_or_else(|| placement.clone(), |cause| format!("{placement}. {cause}"))
    }

    /// True if the summary ends with the rule that leaves no node, because there is no other cause to name.
    pub fn blames_rule(&self, halted: &str) -> bool {
        let placed = self.alive.saturating_add(self.done);
        let desires_none = self.wanted == 0 && placed == 0;
        let only_lacks_nodes = placed < self.wanted && self.failures.is_empty() && halted.is_empty();
        self.best.is_empty() && self.nearest.is_empty() && (desires_none || only_lacks_nodes)
    }

    /// Adds what keeps one more allocation from being placed.
    fn with_shortage(&self, placed: String) -> String {
        if !self.best.is_empty() {
            return format!("{placed}; capacity is available, and the next evaluation will use it");
        }
        if let Some(nearest) = self.nearest.first() {
            let unit = |dimension: &str| if dimension == "cpu" { "MHz" } else { "MiB" };
            let missing =
                nearest.missing.iter().map(|(name, much)| format!("{much} {} of {name}", unit(name)));
            let missing: Vec<_> = missing.collect();
            let lacks = if missing.is_empty() { LACKS_NO_AMOUNT.to_owned() } else { missing.join(" and ") };
            return format!(
                "{placed}; no node has enough capacity, and the nearest, {}, lacks {lacks}",
                nearest.node_name
            );
        }
        let last = self.rules.iter().find(|rule| rule.left == 0);
        match last {
            Some(rule) if rule.rule == MISSING_DRIVERS && !self.missing_drivers.is_empty() => {
                format!(
                    "{placed}; no node is left after: {} ({})",
                    rule.rule,
                    self.missing_drivers.join("; ")
                )
            }
            // A `vault` block implies this constraint, so its user has never seen it.
            Some(rule) if rule.rule.contains("${attr.vault.version}") => {
                format!("{placed}; no node is left after: {} (none of them has reached Vault)", rule.rule)
            }
            Some(rule) => format!("{placed}; no node is left after: {}", rule.rule),
            None => placed,
        }
    }
}
