//! The servers' part in the service mesh. See `docs/internals/mesh.md`.

mod authority;
pub mod intentions;
pub mod joining_consul;
pub mod leaves;
pub mod leaving_consul;
mod limits;
mod upstreams;

use crate::Mesh;
use crate::requests::error::ApiError;

pub const ASK_CONSUL: &str =
    "this cluster uses Consul, which has the intentions and the certificates of the mesh; ask it instead";

impl Mesh<'_> {
    /// True if the proxies take their certificates and intentions from a real Consul.
    pub fn is_consuls(self) -> bool {
        !self.app.options.consul.address.is_empty() || self.app.services().uses_found_consul()
    }

    /// # Errors
    /// The mesh is Consul's, so that nothing which is stored here would be in force.
    pub fn require_own(self) -> Result<(), ApiError> {
        if self.is_consuls() { Err(ApiError::BadRequest(ASK_CONSUL.to_owned())) } else { Ok(()) }
    }
}
