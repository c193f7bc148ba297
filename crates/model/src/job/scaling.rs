//! Scaling policies and scaling events.

use crate::wire::{Dict, Free, List, Map, wire};

wire! {
    /// How far a group's count, or a task's resources, may be scaled. Drover enforces a group's limits. With
    /// `server.autoscaling` it also acts on a group's policy; otherwise an external autoscaler may.
    ScalingPolicy {
        "CreateIndex" create_index: u64,
        /// Tells the autoscaler whether to act on this policy.
        "Enabled" enabled: Option<bool>,
        /// The id of the policy. The servers set it.
        "ID" id: String,
        /// The highest value allowed.
        "Max" max: Option<i64>,
        /// The lowest value allowed. For a group, the default is its count.
        "Min" min: Option<i64>,
        "ModifyIndex" modify_index: u64,
        "Namespace" namespace: String,
        /// Settings for the autoscaler: its checks, strategies and cooldowns.
        "Policy" policy: Free,
        /// The `Namespace`, `Job`, `Group` and perhaps `Task` of the policy. The servers set it.
        "Target" target: Dict,
        /// `horizontal` for a group, and `vertical_cpu` or `vertical_mem` for a task.
        "Type" kind: String,
    }
}

wire! {
    /// A change of a group's count, or a message that explains why there was none.
    ScalingEvent {
        /// The new count, or null if the event changed none.
        "Count" count: Option<i64>,
        "CreateIndex" create_index: u64,
        /// True if the event reports a failure of the autoscaler.
        "Error" error: bool,
        /// The evaluation that the change created, if any.
        "EvalID" eval_id: Option<String>,
        /// The reason that the caller gave.
        "Message" message: String,
        /// Further data from the caller.
        "Meta" meta: Free,
        /// The count before the event.
        "PreviousCount" previous_count: i64,
        /// When it happened, in nanoseconds since 1970.
        "Time" time_ns: i64,
    }
    /// The last events of each group of a job, newest first.
    ScalingEvents {
        /// The events by the name of the group.
        "Groups" groups: Map<List<ScalingEvent>>,
        "ModifyIndex" modify_index: u64,
    }
}

/// Maximum number of events kept per group.
pub const SCALING_EVENTS_MAX: usize = 20;
