//! How services are reached: discovery, Consul and Vault, the mesh, the ingress and a node's ports.

mod catalogue;
pub(crate) mod discovery;
mod ingress;
mod mesh;
mod own_network;
mod port_gate;
mod probe;
mod short_names;
mod without_consul;
