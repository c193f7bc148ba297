//! What needs attention: a job, a node or a server that does not do its work. See `docs/internals/attention.md`.

use serde::{Deserialize, Serialize};

use crate::eval::named;
use crate::{JobKey, Node, NodeId};

/// The attribute in which a node repeats by how many seconds its clock is ahead of its server's. Absent if they agree.
pub const CLOCK_SKEW: &str = "unique.drover.clock_skew_seconds";
/// The attribute in which a node says which of its log sinks has been failing for a while, and why.
pub const FAILING_SINK: &str = "unique.drover.failing_log_sink";
/// A clock that differs by this many seconds or more is off.
pub const CLOCK_OFF_SECONDS: i64 = 5;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    Job(JobKey),
    Node(NodeId),
    /// By its name.
    Server(String),
}

/// The worst that is wrong with one subject.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Condition {
    pub kind: ConditionKind,
    /// Since when anything has been wrong, ns since 1970. 0 until the leader has stored the condition.
    pub since_ns: i64,
    /// Whole sentences.
    pub reason: String,
    /// Since when nothing has been wrong any more, ns since 1970; 0 while something is.
    pub well_since_ns: i64,
    /// Something has been wrong that [may recur](ConditionKind::may_recur), also if a worse kind has hidden it.
    pub may_recur: bool,
}

named!(
    /// The most urgent comes first, and a cause before its effects.
    ConditionKind {
        /// A second machine has a node's id.
        Copied = "copied",
        Down = "down",
        Disconnected = "disconnected",
        /// A server does not answer the leader.
        Unreachable = "unreachable",
        CannotWrite = "cannot write",
        /// A server does not keep up with the log.
        Lagging = "lagging",
        #[default]
        Failed = "failed",
        Degraded = "degraded",
        /// The driver of a task is off or does not answer, so the task may or may not run.
        Unknown = "unknown",
        AddressChanged = "address changed",
        ClockOff = "clock is off",
        LogsStuck = "logs not shipped",
        /// A template of a task lacks its data.
        CannotStart = "cannot start",
        CrashLoop = "crash loop",
        Restarting = "restarting",
        /// A check that counts in a deployment does not pass.
        Unhealthy = "unhealthy",
        Unplaced = "not placed",
        WaitsForVolume = "waits for a volume",
        RunFailed = "last run failed",
        LaunchSkipped = "launch skipped",
        DeploymentFailed = "deployment failed",
        /// A wait for another job, a move or a rolling restart does not go on by itself.
        Stalled = "stalled",
        /// Another region has failed. The state does not tell, so a reader has to ask that region.
        Blocked = "blocked",
        Paused = "paused",
        NeedsPromotion = "needs promotion",
        /// A place has no running allocation, for any other cause.
        NotRunning = "not running",
        Draining = "draining",
        Ineligible = "ineligible",
    }
);

impl ConditionKind {
    /// True for what may come back by itself. The others end with an operator's decision or a run, and clear at once.
    pub fn may_recur(self) -> bool {
        (ConditionKind::Down..=ConditionKind::WaitsForVolume).contains(&self)
            || self == ConditionKind::NotRunning
    }
}

impl Node {
    /// By how many seconds its clock is ahead; 0 unless it is off.
    pub fn clock_skew_seconds(&self) -> i64 {
        self.attributes.get(CLOCK_SKEW).and_then(|seconds| seconds.parse().ok()).unwrap_or(0)
    }
}

/// Such as `2h0m0s ahead of` or `7s behind`.
pub fn skew_in_words(seconds: i64) -> String {
    let amount = crate::go_duration::format(seconds.saturating_abs().saturating_mul(1_000_000_000));
    format!("{amount} {}", if seconds > 0 { "ahead of" } else { "behind" })
}
