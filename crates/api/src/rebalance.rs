//! Types of `operator rebalance`, a Drover extension that moves allocations to where their jobs' rules want them.

use model::wire::List;

use crate::shape::shape;

shape! {
    /// The moves to begin.
    RebalanceRequest {
        /// Moves from the list of `GET /v1/operator/rebalance`. One that is not in that list any more is left out.
        "Moves" moves: List<Move>,
    }
    /// The moves that mend a broken constraint, or better a spread or an affinity.
    Rebalance {
        /// The moves, in their order.
        "Moves" moves: List<Move>,
        /// How many moves were asked for and have not ended.
        "Pending" pending: u64,
        /// One sentence for each group that should change and cannot.
        "Skipped" skipped: List<String>,
    }
    /// One allocation that gets a replacement on another node.
    Move as "RebalanceMove" {
        /// The allocation that moves.
        "AllocID" alloc_id: String,
        /// Its name, which the replacement takes.
        "AllocName" alloc_name: String,
        /// The node that it leaves.
        "FromNodeID" from_node_id: String,
        /// The name of that node.
        "FromNodeName" from_node_name: String,
        "JobID" job_id: String,
        "JobVersion" job_version: u64,
        "Namespace" namespace: String,
        /// What the move mends or betters.
        "Reason" reason: String,
        /// The node for the replacement.
        "ToNodeID" to_node_id: String,
        /// The name of that node.
        "ToNodeName" to_node_name: String,
    }
}
