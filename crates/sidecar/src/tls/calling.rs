//! The caller's side of a handshake, and what it remembers about each instance.

use std::io;
use std::sync::Arc;

use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use rustls::{AlertDescription, ClientConfig};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::{Secured, Tls};
use crate::wire::Wire;

/// With a smaller number, rustls keeps no session at all. It keeps eight for one instance.
const SESSIONS: usize = 16;

impl Tls {
    /// Connects to the instance at `address`, which must prove that it is `service`.
    pub(crate) async fn connect(&self, address: &str, service: &str) -> io::Result<Secured> {
        let known = self.instances.lock().get(address).cloned();
        let mut config = known.unwrap_or_else(|| {
            self.client_with(|new| new.resumption = Resumption::in_memory_sessions(SESSIONS))
        });
        let mut result = self.handshake(&config, address, service).await;
        // Go refuses a caller that has no ALPN name in common with it. To offer a version of HTTP instead would make
        // Envoy expect that version.
        if result.as_ref().is_err_and(refuses_alpn) {
            config = self.client_with(|new| new.alpn_protocols.clear());
            result = self.handshake(&config, address, service).await;
        }
        // Only Drover's proxy may resume a session, because Consul's checks intentions in a full handshake only.
        if result.as_ref().is_ok_and(|peer| peer.is_drover || config.alpn_protocols.is_empty()) {
            self.instances.lock().insert(address.to_owned(), config);
        } else {
            self.instances.lock().remove(address);
        }
        result
    }

    pub(crate) fn forget_all_but<'a>(&self, addresses: impl Iterator<Item = &'a String>) {
        let mut instances = self.instances.lock();
        let mut known = std::mem::take(&mut *instances);
        instances.extend(addresses.filter_map(|address| known.remove_entry(address)));
    }

    fn client_with(&self, change: impl FnOnce(&mut ClientConfig)) -> Arc<ClientConfig> {
        let mut config = self.client.clone();
        change(&mut config);
        Arc::new(config)
    }

    async fn handshake(
        &self,
        config: &Arc<ClientConfig>,
        address: &str,
        service: &str,
    ) -> io::Result<Secured> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        // Consul's gateways choose the service by this name. Not every service's name fits into one.
        let name = format!("{service}.default.{}.internal.{}", self.datacenter, self.trust_domain);
        let name = ServerName::try_from(name).or_else(|_| stream.peer_addr().map(|peer| peer.ip().into()))?;
        let peer =
            self.secured(TlsConnector::from(config.clone()).connect(name, Wire::new(stream)).await?.into())?;
        if peer.service != service {
            return Err(io::Error::other(format!("its certificate is that of {:?}", peer.service)));
        }
        Ok(peer)
    }
}

fn refuses_alpn(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    cause == Some(&rustls::Error::AlertReceived(AlertDescription::NoApplicationProtocol))
}
