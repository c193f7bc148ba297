//! The public interface and the shutdown of the client agent.

mod drain;
pub(crate) mod end_tasks;
pub(crate) mod first_probe;
mod halt;
mod lock;
mod signals;
mod start;
#[cfg(test)]
mod stories;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use model::node::HostVolume;
use model::{ClientStatus, NodeId};
use parking_lot::Mutex;
use tokio::sync::{OnceCell, mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::alloc::allocations;
use crate::alloc::context::AllocContext;
use crate::alloc::registry::Listing;
use crate::api::http::responder::Responder;
use crate::api::http::{HttpAnswer, answer, open_stream};
use crate::api::metrics::ClientMetrics;
use crate::api::stats::Stats;
use crate::node::identity::IdentityError;
use crate::options::Options;

/// Shutdown timeout for the agent's components, excluding tasks.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// Why an agent did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A directory cannot be made or read.
    #[error("cannot use the directory {path}: {source}")]
    Directory { path: PathBuf, source: io::Error },
    /// The directory of the allocations cannot be opened to the group that may read the logs.
    #[error("client.task_log_group: {0}")]
    LogGroup(io::Error),
    /// Another agent runs with the same state.
    #[error("another client agent uses the state directory {path}")]
    Locked { path: PathBuf },
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The client state can be neither read nor set aside.
    #[error("{0}")]
    State(String),
    /// A setting of Consul or Vault cannot be used.
    #[error("{0}")]
    Settings(String),
}

/// The [`Options`] of the same names, and whether the agent's HTTP server uses HTTPS, after a reload.
pub struct Reloaded {
    pub tls_enabled: bool,
    /// That of [`Options::consul`].
    pub service_id_prefix: String,
    pub meta: BTreeMap<String, String>,
    pub host_volumes: BTreeMap<String, HostVolume>,
    pub servers: Vec<String>,
    pub cpu_total_compute: Option<i64>,
    pub memory_total_mb: Option<i64>,
    pub network_interface: Option<String>,
    pub network_mbits: Option<i64>,
    pub prefers_ipv6: bool,
}

/// A running client agent. Dropping it does not stop it; see [`ClientAgent::shutdown`].
pub struct ClientAgent {
    inner: Arc<Inner>,
}

struct Inner {
    /// With the settings of the last reload that say how the machine is measured.
    options: watch::Sender<Options>,
    allocs: Arc<AllocContext>,
    responder: Arc<Responder>,
    /// Keeps the metrics collector registered.
    _metrics: Arc<ClientMetrics>,
    /// The configured addresses of servers.
    servers: watch::Sender<Vec<String>>,
    told_servers: watch::Receiver<proto::v1::ServerList>,
    server: watch::Receiver<Option<SocketAddr>>,
    tracker: TaskTracker,
    allocations: mpsc::Sender<allocations::Message>,
    /// Released once everything has ended.
    lock: Mutex<Option<File>>,
    ended: OnceCell<()>,
}

/// Starts a client agent. It resumes its stored allocations at once and connects to the servers in the background.
/// Cancelling `cancel` has the same effect as [`ClientAgent::shutdown`].
pub fn start(
    options: Options,
    cancel: CancellationToken,
) -> BoxFuture<'static, Result<ClientAgent, StartError>> {
    start::begin(options, cancel).boxed()
}

impl ClientAgent {
    /// Takes over the settings that can change while the agent runs, and measures the machine again. Running tasks
    /// keep the volumes and networks that they have, and the session with a server goes on.
    pub fn reload(&self, new: Reloaded) {
        let options = Options {
            cpu_total_compute: new.cpu_total_compute,
            memory_total_mb: new.memory_total_mb,
            network_interface: new.network_interface,
            network_mbits: new.network_mbits,
            prefers_ipv6: new.prefers_ipv6,
            ..self.inner.options.borrow().clone()
        };
        self.inner.options.send_replace(options.clone());
        self.inner.servers.send_replace(new.servers);
        self.inner.allocs.consul.set_id_prefix(new.service_id_prefix);
        let tasks = Arc::clone(&self.inner.allocs.tasks);
        runtime::task::spawn(async move { tasks.secret_plugins.find(&tasks.node).await });
        self.inner.responder.volumes.configure(new.host_volumes, |node| {
            (node.tls_enabled, node.meta) = (new.tls_enabled, new.meta);
            crate::node::fingerprint::measure(&options, node);
        });
    }

    /// Replaces [`Options::servers`] until the next reload. The session with a server goes on.
    pub fn set_servers(&self, servers: Vec<String>) {
        self.inner.servers.send_replace(servers);
    }

    /// The entries that [`Options::servers`] has now.
    pub fn configured_servers(&self) -> Vec<String> {
        self.inner.servers.borrow().clone()
    }

    /// The cluster's servers and their CA, as the last session has named them.
    pub fn told_servers(&self) -> proto::v1::ServerList {
        self.inner.told_servers.borrow().clone()
    }

    pub fn node_id(&self) -> NodeId {
        self.inner.responder.node.id()
    }

    /// The node as it is registered with the servers.
    pub fn node(&self) -> Arc<model::Node> {
        self.inner.responder.node.now()
    }

    /// Reports a fault that the rest of the agent has found, or its end.
    pub fn set_fault(&self, kind: model::condition::ConditionKind, text: Option<String>) {
        self.inner.responder.node.set_fault(kind, text);
    }

    /// Handles a `/v1/client` request; `target` is the path and query. The caller must have authorized it.
    pub fn http<'a>(&'a self, method: &'a str, target: &'a str, body: &'a [u8]) -> BoxFuture<'a, HttpAnswer> {
        answer(&self.inner.responder, method, target, body).boxed()
    }

    /// Opens a bidirectional stream on a `/v1/client` path. The caller must have authorized it.
    pub fn open_stream<'a>(
        &'a self,
        target: &'a str,
        input: mpsc::Receiver<bytes::Bytes>,
    ) -> BoxFuture<'a, HttpAnswer> {
        open_stream(&self.inner.responder, target, input).boxed()
    }

    /// Whether the servers have ACLs on; `None` if they had not in the last session, and there is no session now.
    pub fn acls_enabled(&self) -> Option<bool> {
        let connected = self.inner.allocs.contact.borrow().is_none();
        Some(self.inner.responder.access.acls_enabled()).filter(|enabled| *enabled || connected)
    }

    /// The server that holds the session. It is known to answer, and to have had a leader in the last seconds.
    pub fn server(&self) -> Option<SocketAddr> {
        *self.inner.server.borrow()
    }

    /// True once a server has told this agent whether ACLs are on.
    pub fn has_heard_from_a_server(&self) -> bool {
        self.inner.responder.access.has_learned()
    }

    /// True while the node sends its services to a Consul.
    pub fn uses_consul(&self) -> bool {
        self.inner.allocs.consul.consul.api().is_some()
    }

    /// Where the services of the provider `consul` go, in words.
    pub fn where_services_go(&self) -> String {
        let node = self.inner.allocs.tasks.node.now();
        let url = |name| node.attributes.get(name).map(String::as_str);
        model::node::services_go_to(
            url(model::node::CONSUL_ADDRESS_ATTRIBUTE),
            url(model::node::CONSUL_FOUND_ATTRIBUTE),
        )
    }

    pub fn stats(&self) -> Stats {
        let allocs = &self.inner.allocs;
        let listings = allocs.registry.all();
        let runs = |alloc: &Listing| alloc.update.borrow().client_status == ClientStatus::Running;
        Stats {
            running: listings.iter().filter(|(_, alloc)| runs(alloc)).count(),
            allocs: listings.len(),
            updates_waiting: allocs.outbox.len(),
            connected: allocs.contact.borrow().is_none(),
        }
    }

    /// Has the servers drain the node, and waits for that. Call it before [`ClientAgent::shutdown`]. The node is
    /// eligible again when its next agent registers.
    pub fn drain(&self, drain: model::node::DrainStrategy) -> BoxFuture<'_, ()> {
        drain::before_shutdown(&self.inner.allocs, drain).boxed()
    }

    /// Stops all tasks for the machine's shutdown, and waits for that. This agent starts none afterwards, so call
    /// [`ClientAgent::shutdown`] next. The next agent starts them again once a server has confirmed their allocations.
    pub fn halt_tasks(&self) -> BoxFuture<'_, ()> {
        halt::all_tasks(&self.inner.allocs).boxed()
    }

    /// Waits for the log sinks, for `limit` or a few seconds, whichever is longer. This agent ships no later output of
    /// running tasks, so call [`ClientAgent::shutdown`] next.
    pub fn finish_shipping(&self, limit: Duration) -> BoxFuture<'_, ()> {
        self.inner.allocs.finish_shipping(limit).boxed()
    }

    /// Stops the agent. Tasks keep running for the next agent to recover, except in development mode, which kills them
    /// first. Idempotent; every call waits for the shutdown to finish.
    pub async fn shutdown(&self) {
        self.inner.shutdown().await;
    }
}

impl Inner {
    async fn shutdown(&self) {
        self.ended.get_or_init(|| self.end()).await;
    }

    async fn end(&self) {
        let (done, ended) = oneshot::channel();
        let kill = self.options.borrow().dev;
        if self.allocations.send(allocations::Message::Shutdown { kill, done }).await.is_ok() {
            // A closed channel also means that the allocation loop has finished.
            let _ = ended.await;
        }
        if kill {
            // No later agent ships what the tasks wrote as they ended.
            self.allocs.finish_shipping(Duration::ZERO).await;
        }
        self.responder.cancel.cancel();
        self.tracker.close();
        if tokio::time::timeout(END_TIMEOUT, self.tracker.wait()).await.is_err() {
            tracing::error!("timed out waiting for the client agent to shut down");
        }
        if kill && let Err(error) = end_tasks::unmount_all(&self.allocs.alloc_dir) {
            tracing::warn!(%error, "cannot unmount the secrets directories");
        }
        if kill {
            let state_dir = self.options.borrow().state_dir.clone();
            crate::alloc::guard::remove(&state_dir).await;
        }
        if let Err(error) = self.responder.store.heal().await.and(self.responder.store.flush().await) {
            tracing::error!(%error, "cannot flush the client state");
        }
        drop(self.lock.lock().take());
    }
}
