//! Types of the ACL API.

mod login;
mod policy;
mod token;

use crate::shape::shape;

pub use login::*;
pub use policy::*;
pub use token::*;

/// The response header that explains a refusal whose body must stay as Nomad words it.
pub const DETAIL_HEADER: &str = "x-drover-detail";

/// The `Hash` of an object with these contents.
fn hash(contents: &impl serde::Serialize) -> String {
    crate::namespaces::hash(&serde_json::to_vec(contents).unwrap_or_default())
}

shape! {
    /// Requests an introduction token for a new client node.
    IntroductionRequest {
        /// If set, only a node of this name can use the token.
        "NodeName" node_name: String,
        /// The node pool that the node may join.
        "NodePool" node_pool: String,
        /// How long the token is valid.
        "TTL" ttl: crate::time::GoDuration,
    }
    /// A signed introduction token.
    Introduction {
        /// The token, which the new agent shows when it first registers.
        "JWT" jwt: String,
    }
}
