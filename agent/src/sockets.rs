//! Binds all listeners before anything else starts, so that a port conflict has no side effects.

use super::error::AgentError;
use config::Config;
use std::net::SocketAddr;
use tokio::net::TcpListener;

pub(super) struct Sockets {
    pub(super) http: Vec<TcpListener>,
    /// gRPC listeners on the RPC port and on Nomad's serf port, which existing configurations refer to.
    pub(super) rpc: Vec<TcpListener>,
    pub(super) addresses: Addresses,
}

/// Bound and advertised addresses. A client-only agent has no RPC and serf addresses.
#[derive(Debug, Clone)]
pub(super) struct Addresses {
    pub(super) http: Vec<SocketAddr>,
    pub(super) rpc: Option<SocketAddr>,
    pub(super) serf: Option<SocketAddr>,
    pub(super) http_advertise: String,
    pub(super) rpc_advertise: String,
    pub(super) serf_advertise: String,
}

impl Sockets {
    /// Binds all listeners. The error names the address that failed.
    pub(super) fn bind(config: &Config) -> Result<Sockets, AgentError> {
        let mut http = Vec::new();
        for address in config.http_listen()? {
            http.push(bind("HTTP", address)?);
        }
        let mut rpc = Vec::new();
        let mut addresses = Addresses {
            http: http.iter().map(|(_, address)| *address).collect(),
            rpc: None,
            serf: None,
            http_advertise: config.http_advertise(http.first().map_or(0, |(_, address)| address.port()))?,
            rpc_advertise: String::new(),
            serf_advertise: String::new(),
        };
        if config.server.enabled {
            let (listener, address) = bind("RPC", config.rpc_listen()?)?;
            rpc.push(listener);
            addresses.rpc = Some(address);
            addresses.rpc_advertise = config.rpc_advertise(address.port())?;
            let (listener, address) = bind("serf", config.serf_listen()?)?;
            rpc.push(listener);
            addresses.serf = Some(address);
            addresses.serf_advertise = config.serf_advertise(address.port())?;
        }
        Ok(Sockets { http: http.into_iter().map(|(listener, _)| listener).collect(), rpc, addresses })
    }
}

fn bind(purpose: &'static str, address: SocketAddr) -> Result<(TcpListener, SocketAddr), AgentError> {
    let listener = server::bind(purpose, address).map_err(AgentError::Bind)?;
    // Fall back to the requested address if the socket does not report its own.
    let bound = listener.local_addr().unwrap_or(address);
    Ok((listener, bound))
}
