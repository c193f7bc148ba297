//! A cluster whose servers are reached only through proxies of this process.

use std::path::Path;

use tokio::net::TcpListener;

use super::{Cluster, Setup};
use crate::fault::proxy::Links;

impl Cluster {
    /// Like `prepare_with`. An agent can connect only after [`Links::assign`] has been told its process.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub async fn prepare_behind_proxies(
        bin: &Path,
        dir: &Path,
        servers: usize,
        setup: Setup,
    ) -> anyhow::Result<(Links, Cluster)> {
        let (mut listeners, mut ports) = (Vec::new(), Vec::new());
        for _ in 0..servers {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            ports.push(listener.local_addr()?.port());
            listeners.push(listener);
        }
        let cluster = Cluster::prepare_with(bin, dir, servers, &Setup { advertise: Some(ports), ..setup })?;
        let links = Links::default();
        for (server, listener) in listeners.into_iter().enumerate() {
            links.serve(server, listener, cluster.rpc_listens(server));
        }
        Ok((links, cluster))
    }
}
