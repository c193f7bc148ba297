//! The results of operations.

use model::Variable;
use model::id::EvalId;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    Done,
    /// Whether a check-and-set succeeded.
    Updated(bool),
    /// A node was changed, removed or evaluated.
    Node {
        eval_ids: Vec<EvalId>,
        node_modify_index: u64,
    },
    /// The number of deleted objects.
    Deleted(u64),
    /// A deployment was changed.
    Deployment {
        /// Nil if no evaluation was created.
        eval_id: EvalId,
        /// The version that the job was reverted to.
        reverted: Option<u64>,
    },
    /// An object of access control as it is now.
    Acl(model::acl::Object),
    /// The variable as it is now.
    Variable(Box<Variable>),
    /// The conflicting variable, redacted as needed. Its index is 0 if it does not exist.
    Conflict(Box<Variable>),
}
