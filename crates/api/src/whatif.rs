//! Types of the `whatif` API, a Drover extension that simulates changes to nodes or jobs.

use serde::Deserialize;

use crate::evaluations::Metric;
use crate::job::Job;
use crate::shape::shape;

/// The body of a request. Unlike other bodies it refuses unknown fields, so it is described below.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase", deny_unknown_fields)]
pub struct WhatIfRequest {
    pub drain: String,
    pub lost_node: String,
    pub new_node: Option<NewNode>,
    pub job: Option<Job>,
}

/// Copies of an existing node.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub struct NewNode {
    pub like: String,
    #[serde(default)]
    pub count: Option<u32>,
}

shape! {
    /// The result of a simulation.
    WhatIf {
        /// How many evaluations the simulation ran.
        "Evaluations" evaluations: u64,
        /// How many entries are left out of `Moves`, because the token may not read their jobs.
        "HiddenMoves" hidden_moves: u64,
        /// How many allocations are left out of `Unplaced` for that reason.
        "HiddenUnplaced" hidden_unplaced: i64,
        "Index" index: u64,
        /// The allocations that would stop, start or move.
        "Moves" moves: Vec<Move>,
        /// The allocations that would find no node.
        "Unplaced" unplaced: Vec<Unplaced>,
    }
    /// An allocation that would stop, start or move to another node.
    Move as "WhatIfMove" {
        "AllocID" alloc_id: String,
        /// The id of the node that it would leave. Empty for a new allocation.
        "From" from: String,
        /// The name of the task group.
        "Group" group: String,
        "JobID" job_id: String,
        /// The data that a replacement on another node would lack, in words.
        "LeftBehind" left_behind: Option<Vec<String>> = empty,
        /// The name of the allocation.
        "Name" name: String,
        "Namespace" namespace: String,
        /// The id of the claim that keeps a protected allocation with its host volume, unless the drain is forced.
        "PinnedBy" pinned_by: Option<String> = empty,
        /// The id of the node that it would go to. Empty if it would only stop.
        "To" to: String,
        /// The reason, in words.
        "Why" why: String,
    }
    /// Allocations of a group that could not be placed.
    Unplaced as "WhatIfUnplaced" like Move {
        /// How many allocations.
        "Count" count: i64,
        "Group" group: String,
        "JobID" job_id: String,
        /// What the scheduler saw.
        "Metric" metric: Option<Metric>,
        "Namespace" namespace: String,
    }
}

model::describe! {
    /// The changes to simulate. At least one is required.
    WhatIfRequest {
        /// The name, id or id prefix of a node to drain.
        "Drain": String = false,
        /// A job to register.
        "Job": Option<Job> = false,
        /// The name, id or id prefix of a node to mark as down.
        "LostNode": String = false,
        /// Nodes to add.
        "NewNode": Option<NewNode> = false,
    }
}

model::describe! {
    /// Copies of an existing node.
    NewNode {
        /// The number of copies. The default is 1.
        "Count": Option<u32> = false,
        /// The name, id or id prefix of the node to copy.
        "Like": String = true,
    }
}
