//! Startup, public interface and shutdown of the client agent.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use model::{ClientStatus, NodeId};
use tokio::sync::{OnceCell, mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::access::Access;
use crate::alloc::context::AllocContext;
use crate::alloc::disk_usage;
use crate::alloc_registry::Listing;
use crate::consul::Consul;
use crate::driver::{Drivers, NodeFacts};
use crate::host::Host;
use crate::http::responder::Responder;
use crate::http::{HttpAnswer, answer, open_stream};
use crate::identity::{Identity, IdentityError};
use crate::metrics::ClientMetrics;
use crate::network::Networks;
use crate::node::LiveNode;
use crate::options::Options;
use crate::session::{Session, SessionTiming};
use crate::signing::Signing;
use crate::stats::Stats;
use crate::stats::recent::Recent;
use crate::store::Store;
use crate::task::context::TaskContext;
use crate::task::env::host_env;
use crate::task::hook::artifacts::ArtifactFetcher;
use crate::template_data::TemplateData;
use crate::vault::Vault;
use crate::volumes::Volumes;
use crate::{allocations, discovery, fingerprint};

/// Locks the state directory against a second agent.
const LOCK_FILE: &str = "agent.lock";
/// Shutdown timeout for the agent's components, excluding tasks.
const END_TIMEOUT: Duration = Duration::from_secs(10);
/// How long to wait for a killed agent to release the lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// Why an agent did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A directory cannot be made or read.
    #[error("cannot use the directory {path}: {source}")]
    Directory { path: PathBuf, source: io::Error },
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

/// A running client agent. Dropping it does not stop it; see [`ClientAgent::shutdown`].
pub struct ClientAgent {
    inner: Arc<Inner>,
}

struct Inner {
    /// Development mode: tasks end with the agent.
    kill_tasks: bool,
    allocs: Arc<AllocContext>,
    responder: Arc<Responder>,
    /// Keeps the metrics collector registered.
    _metrics: Arc<ClientMetrics>,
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
    begin(options, cancel).boxed()
}

async fn begin(mut options: Options, cancel: CancellationToken) -> Result<ClientAgent, StartError> {
    for path in [&mut options.state_dir, &mut options.alloc_dir] {
        let made = fs::create_dir_all(&*path).and_then(|()| path.canonicalize());
        *path = made.map_err(|source| StartError::Directory { path: path.clone(), source })?;
    }
    let lock = take_lock(&options.state_dir).await?;
    let identity = Identity::load(&options.state_dir)?;
    let state_dir = options.state_dir.clone();
    let opened = tokio::task::spawn_blocking(move || Store::open(&state_dir)).await;
    let opened = opened.map_err(|error| StartError::State(error.to_string()))?;
    let (store, mut restored) = opened.map_err(|error| StartError::State(error.to_string()))?;
    let node = fingerprint::node(&options, identity.id);
    let facts = NodeFacts { id: node.id, cpu_mhz: node.resources.cpu_shares };
    let drivers = Drivers::of_options(&options, facts);
    let node = fingerprint::drivers(node, &drivers).await;
    tracing::info!(node = %node.id, name = node.name, allocs = restored.allocs.len(), "starting client agent");
    let cancel_parts = CancellationToken::new();
    let mint = runtime::Mint::random();
    let contact = watch::Sender::new(Some(crate::clock::now_ns()));
    let host = Arc::new(Host {
        node: LiveNode::new(node, std::mem::take(&mut restored.dynamic_meta)),
        region: options.region.clone(),
        env: host_env(),
        access: Access::load(&options.state_dir),
        cores: Default::default(),
        tallies: Default::default(),
        consul: Consul::new(options.consul.clone()).map_err(StartError::Settings)?,
        consul_readers: Default::default(),
        vault: Vault::new(&options.vault).map_err(StartError::Settings)?,
        secrets_from_variables: options.vault.secrets_from_variables && !options.vault.enabled,
    });
    let answers = Arc::new(TemplateData::default());
    let signing = Arc::new(Signing::default());
    let tasks = Arc::new(TaskContext {
        host: Arc::clone(&host),
        answers: Arc::clone(&answers),
        signing: Arc::clone(&signing),
        templates: Arc::new(options.templates.clone()),
        store: store.clone(),
        drivers: drivers.clone(),
        users: options.users.clone(),
        http_address: crate::api_client::ApiAddress {
            host_port: options.http_advertise.clone(),
            transport: options.transport.clone(),
        },
        artifacts: ArtifactFetcher {
            program: options.supervisor_exe.clone(),
            limits: options.artifact_limits,
            variables: options.artifact_variables.clone(),
        },
        mint: mint.clone(),
        max_kill_timeout_ns: options.max_kill_timeout_ns,
        cancel: cancel_parts.clone(),
    });
    let allocs = Arc::new(AllocContext {
        tasks,
        alloc_dir: options.alloc_dir.clone(),
        networks: Networks::new(drivers.docker(), options.bridge_network, &options.cni),
        registry: Arc::default(),
        outbox: Arc::default(),
        contact: contact.subscribe(),
    });
    let responder = Arc::new(Responder {
        node_tokens: crate::node_tokens::NodeTokens::load(&options.state_dir, &options.intro_token),
        volumes: Volumes::open(options.volumes, &options.state_dir, Arc::clone(&host)).await,
        host: Arc::clone(&host),
        registry: Arc::clone(&allocs.registry),
        drivers: drivers.clone(),
        remote_exec: options.remote_exec,
        store: store.clone(),
        alloc_dir: options.alloc_dir,
        samples: Default::default(),
        cpu_times: Default::default(),
        history: Default::default(),
        host_stats: Recent::new(options.collection_interval),
        cancel: cancel_parts.clone(),
    });
    let tracker = TaskTracker::new();
    discovery::start(&allocs, options.dns, &tracker).await;
    let watching = fingerprint::driver::watch(drivers.clone(), Arc::clone(&host));
    let cancelled = cancel_parts.clone();
    tracker.spawn(async move {
        // The watcher runs until it is cancelled.
        let _ = cancelled.run_until_cancelled(watching).await;
    });
    if let Some(docker) = drivers.docker() {
        let cancelled = cancel_parts.clone();
        tracker.spawn(async move {
            let _ = cancelled.run_until_cancelled(docker.collect_images()).await;
        });
    }
    if let Some(limits) = options.gc {
        let collecting = crate::gc::watch(Arc::clone(&allocs), limits);
        tracker.spawn(cancel_parts.clone().run_until_cancelled_owned(collecting));
    }
    let sampling = crate::stats::sampler::run(Arc::clone(&responder), options.history_interval_ms);
    tracker.spawn(cancel_parts.clone().run_until_cancelled_owned(sampling));
    let looking =
        disk_usage::watch(Arc::clone(&allocs.registry), Duration::from_millis(options.disk_scan_interval_ms));
    let cancelled = cancel_parts.clone();
    tracker.spawn(async move {
        let _ = cancelled.run_until_cancelled(looking).await;
    });
    let cluster_id = std::mem::take(&mut restored.cluster_id);
    let allocations = allocations::begin(&allocs, &tracker, restored);
    let session = Session {
        servers: options.servers,
        transport: options.transport,
        pace: SessionTiming {
            reconnect_min_ms: options.reconnect_min_ms,
            reconnect_max_ms: options.reconnect_max_ms,
            status_gather_ms: options.status_gather_ms,
        },
        host,
        store,
        outbox: Arc::clone(&allocs.outbox),
        answers,
        signing,
        responder: Arc::clone(&responder),
        mint,
        contact,
        cancel: cancel_parts,
        secret: identity.secret,
        cluster_id,
        allocations: allocations.clone(),
    };
    tracker.spawn(session.run());
    let inner = Arc::new(Inner {
        kill_tasks: options.dev,
        _metrics: ClientMetrics::register(
            &responder,
            &allocs.tasks.http_address,
            options.collection_interval,
        ),
        allocs,
        responder,
        tracker,
        allocations,
        lock: Mutex::new(Some(lock)),
        ended: OnceCell::new(),
    });
    let watched = Arc::clone(&inner);
    tokio::spawn(async move {
        tokio::select! {
            () = cancel.cancelled() => watched.shutdown().await,
            () = watched.responder.cancel.cancelled() => {}
        }
    });
    Ok(ClientAgent { inner })
}

pub(crate) async fn take_lock(state_dir: &Path) -> Result<File, StartError> {
    let path = state_dir.join(LOCK_FILE);
    let io = |source| StartError::Directory { path: path.clone(), source };
    let file = File::options().create(true).truncate(false).write(true).open(&path).map_err(io)?;
    let deadline = tokio::time::Instant::now() + LOCK_TIMEOUT;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(fs::TryLockError::WouldBlock) if tokio::time::Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            Err(fs::TryLockError::WouldBlock) => {
                return Err(StartError::Locked { path: state_dir.to_owned() });
            }
            Err(fs::TryLockError::Error(source)) => return Err(io(source)),
        }
    }
}

impl ClientAgent {
    /// Tells the servers whether the agent's HTTP server uses HTTPS, after a reload.
    pub fn set_tls_enabled(&self, enabled: bool) {
        self.inner.responder.host.node.change(|node| node.tls_enabled = enabled);
    }

    pub fn node_id(&self) -> NodeId {
        self.inner.responder.host.node.id()
    }

    /// The node as it is registered with the servers.
    pub fn node(&self) -> Arc<model::Node> {
        self.inner.responder.host.node.now()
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
        Some(self.inner.responder.host.access.acls_enabled()).filter(|enabled| *enabled || connected)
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
        let kill = self.kill_tasks;
        if self.allocations.send(allocations::Message::Shutdown { kill, done }).await.is_ok() {
            // A closed channel also means that the allocation loop has finished.
            let _ = ended.await;
        }
        self.responder.cancel.cancel();
        self.tracker.close();
        if tokio::time::timeout(END_TIMEOUT, self.tracker.wait()).await.is_err() {
            tracing::error!("timed out waiting for the client agent to shut down");
        }
        if kill && let Err(error) = crate::alloc::dir::unmount_all(&self.allocs.alloc_dir) {
            tracing::warn!(%error, "cannot unmount the secrets directories");
        }
        if let Err(error) = self.responder.store.flush().await {
            tracing::error!(%error, "cannot flush the client state");
        }
        drop(self.lock.lock().unwrap_or_else(PoisonError::into_inner).take());
    }
}
