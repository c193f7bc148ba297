//! Converts the configuration to the options of the HTTP and RPC listeners.

use runtime::Config;
use server::HttpOptions;
use transport::{ConnectionLimits, Transport};

pub(super) fn http(config: &Config, transport: &Transport) -> HttpOptions {
    let limits = &config.limits;
    HttpOptions {
        transport: transport.clone(),
        connections: ConnectionLimits {
            per_address: limits.http_max_conns_per_client as usize,
            handshake_timeout: limits.https_handshake_timeout,
        },
    }
}

pub(super) fn rpc(config: &Config) -> ConnectionLimits {
    ConnectionLimits {
        per_address: config.limits.rpc_max_conns_per_client as usize,
        handshake_timeout: config.limits.rpc_handshake_timeout,
    }
}
