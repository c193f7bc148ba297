//! The Drover server.
//!
//! `http/` and `rpc/` are the entry points. Both call the use cases in `app/`, which owns the clock and the id mint for
//! commands. `leader/` runs the controllers while this server leads. `error`, `message` and `upload` are shared by all
//! of them.

mod app;
mod audit;
mod csi_view;
mod equal_queries;
mod error;
mod events;
mod http;
mod job_summary;
mod json_cache;
mod keystore;
mod leader;
mod limits;
mod message;
mod metrics;
mod open_pages;
mod options;
mod rpc;
mod sessions;
mod upload;
mod watch;

use std::net::SocketAddr;
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt};
use runtime::Background;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use crate::app::App;
pub use crate::audit::AuditLog;
pub use crate::http::handlers::consul::port::serve_consul_port;
pub use crate::http::pipeline::throttle::Throttle;
pub use crate::http::proxy::{Proxied, Proxy, serve_client_only};
pub use crate::limits::{Limits, SearchLimits};
pub use crate::options::{HttpOptions, Listeners, LocalAgent, Options, StartError};
pub use controllers::gc::Thresholds;
pub use controllers::heartbeat::HeartbeatTimes;
pub use raft::{
    Options as RaftOptions, SnapshotArchive, SnapshotError, SnapshotInfo, TableInfo as SnapshotTable,
};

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
        listeners: Listeners,
        cancel: CancellationToken,
    ) -> BoxFuture<'static, Result<Server, StartError>> {
        Server::begin(options, listeners, cancel).boxed()
    }

    async fn begin(
        options: Options,
        listeners: Listeners,
        cancel: CancellationToken,
    ) -> Result<Server, StartError> {
        let background = Background::start().map_err(StartError::Threads)?;
        let raft = raft::start(options.raft.clone()).await.map_err(StartError::Raft)?;
        let app = App::new(options, raft);
        app.metrics.register(&app);
        let tasks = TaskTracker::new();
        for listener in listeners.rpc {
            tasks.spawn(rpc::serve(app.clone(), listener, cancel.clone()));
        }
        tasks.spawn(watch::run(app.clone(), cancel.clone()));
        tasks.spawn(app::health::probe(app.clone(), cancel.clone()));
        tasks.spawn(cancel.clone().run_until_cancelled_owned(app::regions::keep_in_touch(app.clone())));
        tasks.spawn(cancel.clone().run_until_cancelled_owned(app::access::keep_fresh(app.clone())));
        tasks.spawn(app::keys::replicate(app.clone(), cancel.clone()));
        tasks.spawn(sessions::report::report_alive(app.clone(), cancel.clone()));
        let leading = leader::tenure::watch_leadership(app.clone(), cancel.clone());
        tasks.spawn_on(leading, background.tasks());
        for listener in listeners.http {
            tasks.spawn(http::serve::serve(app.clone(), listener, cancel.clone()));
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

/// Binds a listener, with an error that names what it was for.
///
/// # Errors
/// [`StartError::Bind`] with purpose and address, for example when the port is in use.
pub async fn bind(purpose: &'static str, address: SocketAddr) -> Result<TcpListener, StartError> {
    TcpListener::bind(address).await.map_err(|source| StartError::Bind { purpose, address, source })
}
