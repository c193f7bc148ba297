//! Closes the ports behind a mesh's proxy to everything outside of their allocation's network namespace.
//!
//! The rules are inside the namespace. So they need no filter on the bridge, and no reload of the machine's firewall
//! removes them.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;

use tokio::net::TcpSocket;

use super::probe::namespace::Namespace;
use crate::SharedNetwork;
use crate::cni::namespace::is_of_container;
use crate::firewall::nft::{chain, joined, replacing};
use crate::firewall::{FirewallError, run_in};

const TABLE: &str = "drover-mesh";

#[derive(Debug, thiserror::Error)]
pub enum MeshPortsError {
    #[error("the agent cannot enter the group's network: {0}")]
    NotEntered(#[from] io::Error),
    #[error("the agent needs root and the package nftables: {0}")]
    Firewall(#[from] FirewallError),
}

/// Closes these ports for TCP and UDP, and opens those that an earlier call has closed.
///
/// # Errors
/// The rules could not be set, so the ports are as they were.
pub async fn close(network: &SharedNetwork, ports: &BTreeSet<u16>) -> Result<(), MeshPortsError> {
    let rule = format!("iif != lo meta l4proto {{ tcp, udp }} th dport {{ {} }} reject", joined(ports));
    let chains = Vec::from_iter((!ports.is_empty()).then(|| chain("input", Some("input"), &[rule])));
    run_in(Some(&open(network)?), "nft", &["--file", "-"], &replacing(TABLE, &chains)).await?;
    Ok(())
}

/// A socket that reaches those ports, as the agent's health checks must.
///
/// # Errors
/// The agent cannot enter the namespace.
pub fn socket_inside(network: &SharedNetwork, towards: SocketAddr) -> io::Result<TcpSocket> {
    open(network)?.inside(|| if towards.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() })
}

fn open(network: &SharedNetwork) -> io::Result<Namespace> {
    let namespace = Namespace::open(&network.namespace)?;
    // The container's pid may have gone to a process in the machine's own network.
    if !network.container.is_empty() && !is_of_container(&network.namespace, &network.container) {
        return Err(io::ErrorKind::NotFound.into());
    }
    Ok(namespace)
}
