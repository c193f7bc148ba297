//! Where services are registered and how they reach each other: Consul, short names and the mesh.

pub mod consul;
pub mod mesh;
pub mod short_names;
