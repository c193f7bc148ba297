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
    /// An object of another cluster. Exactly one field is set.
    ImportRequest as "AclImportRequest" {
        /// A binding rule with its `ID`.
        "BindingRule" binding_rule: Option<BindingRule>,
        /// A role with its `ID`. It replaces the role with that id, and may name policies that do not exist.
        "Role" role: Option<Role>,
        /// A token with its `AccessorID` and `SecretID`. It keeps its `CreateTime` and `ExpirationTime`.
        "Token" token: Option<Token>,
    }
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
