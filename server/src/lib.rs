//! The Drover server: its entry points `http/` and `rpc/`, and its start.
//!
//! Both entry points call the use cases of the crate `app`.

mod audit;
mod csi_view;
mod encoded_events;
mod equal_queries;
pub mod http;
pub mod json_cache;
pub mod open_pages;
mod options;
pub mod rpc;
pub mod scrapes;

use std::net::SocketAddr;
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt};
use runtime::Background;
use tokio::net::{TcpListener, TcpSocket};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use crate::audit::AuditLog;
pub use crate::http::handlers::consul::port::serve_consul_port;
pub use crate::http::pipeline::throttle::Throttle;
pub use crate::http::proxy::{Proxied, Proxy, serve_client_only};
pub use crate::options::{HttpOptions, Listeners, ReloadRequest, StartError};
pub use app::App;
pub use app::options::{LocalAgent, Options};
pub use app::requests::answer_memory::{Account, AnswerMemory, Purpose};
pub use app::requests::team::Team;
pub use app::services::consul::ConsulSearch;
pub use app::{Limits, SearchLimits};
pub use controllers::gc::Thresholds;
pub use controllers::heartbeat::HeartbeatTimes;
pub use controllers::root_keys::KeyTimes;
pub use raft::Options as RaftOptions;

/// Connections that may wait to be accepted. The kernel's own limit may be lower.
const BACKLOG: u32 = 4_096;

/// A running server.
pub struct Server {
    app: Arc<App>,
    tasks: TaskTracker,
    cancel: CancellationToken,
    /// The threads for the leader's tasks.
    _background: Background,
}

impl Server {
    /// Starts raft, gRPC, HTTP and the leadership watcher on listeners that are already bound.
    ///
    /// # Errors
    /// [`StartError`] names what could not be started and why.
    pub fn start(
        options: Options,
        http_options: HttpOptions,
        listeners: Listeners,
        cancel: CancellationToken,
    ) -> BoxFuture<'static, Result<Server, StartError>> {
        Server::begin(options, http_options, listeners, cancel).boxed()
    }

    async fn begin(
        options: Options,
        http_options: HttpOptions,
        listeners: Listeners,
        cancel: CancellationToken,
    ) -> Result<Server, StartError> {
        let background = Background::start().map_err(StartError::Threads)?;
        let raft = raft::start(options.raft.clone()).await.map_err(StartError::Raft)?;
        // The peers of a port on loopback come through a relay, whatever their addresses are.
        let is_direct = |rpc: &TcpListener| rpc.local_addr().is_ok_and(|address| !address.ip().is_loopback());
        // This comes before the feature level can rise, so the previous release still opens the data.
        if !options.raft.transport.has_tls(transport::Port::Rpc)
            && listeners.rpc.first().is_some_and(is_direct)
        {
            let peers =
                [rpc::plain::stored_peers(&raft).await, rpc::plain::seeds(&options.raft.retry_join)].concat();
            let checked =
                rpc::plain::check_peers(&http_options.callers, options.acl.open_rpc_port(), peers).await;
            if let Err(refused) = checked {
                raft.shutdown().await;
                return Err(StartError::RefusedPeers(refused));
            }
        }
        let app = App::new(options, raft);
        app::machines::install_roster(&app);
        let tasks = TaskTracker::new();
        let http_app = http::HttpApp::new(app.clone(), http_options);
        for listener in listeners.rpc {
            tasks.spawn(runtime::task::vital("rpc", rpc::serve(http_app.clone(), listener, cancel.clone())));
        }
        app.start_tasks(&tasks, &background, &cancel);
        for listener in listeners.http {
            tasks.spawn(runtime::task::vital(
                "http",
                http::serve::serve(http_app.clone(), listener, cancel.clone()),
            ));
        }
        tasks.close();
        Ok(Server { app, tasks, cancel, _background: background })
    }

    /// The server's shared state, for other components in the process.
    pub fn app(&self) -> &Arc<App> {
        &self.app
    }

    /// Leaves the cluster until the next start, and logs whether that has worked. Call it just before the shutdown.
    pub async fn leave(&self) {
        match self.app.raft.depart().await {
            Ok(()) => tracing::info!("this server has left the cluster"),
            Err(error) => {
                tracing::warn!(%error, "cannot leave the cluster; this server may still be a member")
            }
        }
    }

    /// Stops raft, then the listeners. Waits up to ten seconds for requests in flight.
    pub async fn shutdown(self) {
        // Stop raft first: it completes pending proposals and releases the data directory.
        self.app.raft.shutdown().await;
        self.cancel.cancel();
        if tokio::time::timeout(std::time::Duration::from_secs(10), self.tasks.wait()).await.is_err() {
            tracing::warn!("shutdown timed out after ten seconds with requests in flight");
        }
    }
}

/// Binds a listener, with an error that names what it was for. `::` stands for all addresses of both families.
///
/// # Errors
/// [`StartError::Bind`] with purpose and address, for example when the port is in use.
pub fn bind(purpose: &'static str, address: SocketAddr) -> Result<TcpListener, StartError> {
    let listen = || {
        let socket = if address.is_ipv6() { TcpSocket::new_v6()? } else { TcpSocket::new_v4()? };
        if address.is_ipv6() {
            // The system's default may be IPv6 alone.
            socket2::SockRef::from(&socket).set_only_v6(false)?;
        }
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        socket.listen(BACKLOG)
    };
    listen().map_err(|source| StartError::Bind { purpose, address, source })
}
