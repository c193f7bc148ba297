//! The protocols between processes: gRPC services, peer connections and status codes.
//!
//! This crate makes no decisions. Model types travel in their own encoding inside typed envelopes, so the log, the
//! tables and the wire carry the same bytes. [`v1`] is generated from the `.proto` files, which document it.

pub mod codec;
pub mod desired;
mod error_codes;
pub mod exec_exit;
pub mod fs_request;
pub mod parts;
pub mod peer_connection;
pub mod roles;
pub mod serve;
pub mod status;

/// Generated from `proto/drover/v1`; the `.proto` files carry the documentation.
#[expect(clippy::too_many_lines, reason = "generated")]
pub mod v1 {
    tonic::include_proto!("drover.v1");
}

/// The Container Storage Interface, generated from `proto/csi/v1`.
#[expect(clippy::too_many_lines, reason = "generated")]
pub mod csi {
    tonic::include_proto!("csi.v1");
}

/// The agents' `.proto` files as an encoded `FileDescriptorSet`.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// Maximum number of unacknowledged input frames of an exec stream.
pub const INPUT_WINDOW: usize = 32;

/// Maximum size of a gRPC message in bytes.
pub const MESSAGE_MAX: usize = 16 << 20;

/// The most queries of templates that one session may have open.
pub const QUESTIONS_MAX: usize = 100_000;

/// The key of a task's `meta` that asks its agent for the API on a TCP port.
pub const API_PORT_KEY: &str = "drover_api_port";
/// The key of a group's `meta` that asks its agent to refuse new connections while the tasks start or stop.
pub const GATE_PORTS_KEY: &str = "drover_gate_ports";
/// The key of a group's `meta` that asks its agent to publish the public ports on the machine's IPv6 address too.
pub const PUBLIC_IPV6_KEY: &str = "drover_public_ipv6";

impl v1::HttpRequestFrame {
    /// What a server signs once it has authorized a request: the session and every field but the signature.
    pub fn claim(&self, session: &v1::SessionAccess) -> Vec<u8> {
        let (token, Self { request, method, target, conversation, .. }) = (&session.agent_token, self);
        [format!("request\0{token}\0{request}\0{conversation}\0{method}\0{target}\0").as_bytes(), &self.body]
            .concat()
    }
}

/// The name of the identity with which a task logs in to Consul.
pub const CONSUL_TASK_IDENTITY: &str = "consul_default";

/// The beginning of the name of a service's identity.
pub const CONSUL_SERVICE_IDENTITY: &str = "consul-service_";
