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
        "NodeName" node_name: String,
        "NodePool" node_pool: String,
        "TTL" ttl: crate::time::GoDuration,
    }
    /// A signed introduction token.
    Introduction { "JWT" jwt: String }
}
