//! One client agent: its start, what the process around it may ask of it, and its end.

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

use crate::alloc::means::AllocMeans;
use crate::alloc::quota;
use crate::answers::Answers;
use crate::directory::Listing;
use crate::driver::{Drivers, NodeFacts};
use crate::host::Host;
use crate::http::responder::Responder;
use crate::http::{HttpAnswer, answer, converse};
use crate::identity::{Identity, IdentityError};
use crate::metrics::ClientMetrics;
use crate::network::Networks;
use crate::node::LiveNode;
use crate::options::Options;
use crate::session::{Pace, Session};
use crate::signing::Signing;
use crate::stats::Stats;
use crate::stats::recent::Recent;
use crate::store::Store;
use crate::task::env::host_env;
use crate::task::hook::artifacts::Fetching;
use crate::task::means::TaskMeans;
use crate::volumes::Volumes;
use crate::{fingerprint, roster};

/// Held in the state directory by the agent that uses it.
const LOCK_FILE: &str = "agent.lock";
/// How long the parts of an agent may take to end, tasks apart.
const END_PATIENCE: Duration = Duration::from_secs(10);
/// How long a killed agent may keep its lock after its successor has started.
const LOCK_PATIENCE: Duration = Duration::from_secs(2);

/// Why an agent did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A directory cannot be made or read.
    #[error("cannot use the directory {path}: {source}")]
    Directory {
        /// The directory.
        path: PathBuf,
        /// What the file system says.
        source: io::Error,
    },
    /// Another agent runs with the same state.
    #[error("another client agent uses the state directory {path}")]
    Locked {
        /// The directory.
        path: PathBuf,
    },
    /// The node does not know who it is.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The client state can be neither read nor set aside.
    #[error("{0}")]
    State(String),
}

/// A running client agent. Dropping it ends nothing; see [`ClientAgent::shutdown`].
pub struct ClientAgent {
    inner: Arc<Inner>,
}

struct Inner {
    /// Development mode: tasks end with the agent.
    kill_tasks: bool,
    allocs: Arc<AllocMeans>,
    responder: Arc<Responder>,
    /// Scrapes ask it for as long as it is held.
    _metrics: Arc<ClientMetrics>,
    tracker: TaskTracker,
    roster: mpsc::Sender<roster::Message>,
    /// Released once everything has ended.
    lock: Mutex<Option<File>>,
    ended: OnceCell<()>,
}

/// Starts a client agent: what it ran before runs on at once, servers are looked for in the background. It ends with
/// `cancel` as with [`ClientAgent::shutdown`].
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
    tracing::info!(node = %node.id, name = node.name, allocs = restored.allocs.len(), "client agent starts");
    let cancel_parts = CancellationToken::new();
    let mint = runtime::Mint::random();
    let contact = watch::Sender::new(Some(crate::clock::now_ns()));
    let host = Arc::new(Host {
        node: LiveNode::new(node, std::mem::take(&mut restored.dynamic_meta)),
        region: options.region.clone(),
        env: host_env(),
        cores: Default::default(),
        tallies: Default::default(),
    });
    let answers = Arc::new(Answers::default());
    let signing = Arc::new(Signing::default());
    let tasks = Arc::new(TaskMeans {
        host: Arc::clone(&host),
        answers: Arc::clone(&answers),
        signing: Arc::clone(&signing),
        templates: Arc::new(options.templates.clone()),
        store: store.clone(),
        drivers: drivers.clone(),
        users: options.users.clone(),
        http_address: options.http_advertise.clone(),
        artifacts: Fetching {
            program: options.supervisor_exe.clone(),
            limits: options.artifact_limits,
            variables: options.artifact_variables.clone(),
        },
        mint: mint.clone(),
        max_kill_timeout_ns: options.max_kill_timeout_ns,
        cancel: cancel_parts.clone(),
    });
    let allocs = Arc::new(AllocMeans {
        tasks,
        alloc_dir: options.alloc_dir.clone(),
        networks: Networks::new(drivers.docker(), options.bridge_network, &options.cni),
        directory: Arc::default(),
        outbox: Arc::default(),
        contact: contact.subscribe(),
    });
    let responder = Arc::new(Responder {
        volumes: Volumes::open(options.volumes, &options.state_dir, Arc::clone(&host)).await,
        host: Arc::clone(&host),
        directory: Arc::clone(&allocs.directory),
        drivers: drivers.clone(),
        remote_exec: options.remote_exec,
        store: store.clone(),
        alloc_dir: options.alloc_dir,
        samples: Default::default(),
        cpu_times: Default::default(),
        host_stats: Recent::new(options.collection_interval),
        cancel: cancel_parts.clone(),
    });
    let tracker = TaskTracker::new();
    let watching = fingerprint::driver::watch(drivers.clone(), Arc::clone(&host));
    let cancelled = cancel_parts.clone();
    tracker.spawn(async move {
        // It never ends by itself.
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
    let looking = quota::watch(Arc::clone(&allocs.directory), Duration::from_millis(options.disk_look_ms));
    let cancelled = cancel_parts.clone();
    tracker.spawn(async move {
        let _ = cancelled.run_until_cancelled(looking).await;
    });
    let cluster_id = std::mem::take(&mut restored.cluster_id);
    let roster = roster::begin(&allocs, &tracker, restored);
    let session = Session {
        servers: options.servers,
        pace: Pace {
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
        roster: roster.clone(),
    };
    tracker.spawn(session.run());
    let inner = Arc::new(Inner {
        kill_tasks: options.dev,
        _metrics: ClientMetrics::register(&responder, options.collection_interval),
        allocs,
        responder,
        tracker,
        roster,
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
    let deadline = tokio::time::Instant::now() + LOCK_PATIENCE;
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
    /// The node's id.
    pub fn node_id(&self) -> NodeId {
        self.inner.responder.host.node.id()
    }

    /// The node as it introduces itself to servers.
    pub fn node(&self) -> Arc<model::Node> {
        self.inner.responder.host.node.now()
    }

    /// Answers a request for one of the agent's own `/v1/client` paths; `target` is path and query. Rights have been
    /// checked by the caller.
    pub fn http<'a>(&'a self, method: &'a str, target: &'a str, body: &'a [u8]) -> BoxFuture<'a, HttpAnswer> {
        answer(&self.inner.responder, method, target, body).boxed()
    }

    /// Begins a conversation at one of the agent's own `/v1/client` paths. Rights have been checked by the caller.
    pub fn converse<'a>(
        &'a self,
        target: &'a str,
        input: mpsc::Receiver<bytes::Bytes>,
    ) -> BoxFuture<'a, HttpAnswer> {
        converse(&self.inner.responder, target, input).boxed()
    }

    /// Figures of this agent.
    pub fn stats(&self) -> Stats {
        let allocs = &self.inner.allocs;
        let listings = allocs.directory.all();
        let runs = |alloc: &Listing| alloc.update.borrow().client_status == ClientStatus::Running;
        Stats {
            running: listings.iter().filter(|(_, alloc)| runs(alloc)).count(),
            allocs: listings.len(),
            updates_waiting: allocs.outbox.len(),
            connected: allocs.contact.borrow().is_none(),
        }
    }

    /// Ends the agent. Its tasks go on and are found again by the next agent, unless in development mode: then they
    /// are killed first. May be called again; every call returns once it is done.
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
        if self.roster.send(roster::Message::Shutdown { kill, done }).await.is_ok() {
            // The roster answers or is gone; both mean that it has done what it could.
            let _ = ended.await;
        }
        self.responder.cancel.cancel();
        self.tracker.close();
        if tokio::time::timeout(END_PATIENCE, self.tracker.wait()).await.is_err() {
            tracing::error!("the client agent does not end in time");
        }
        if kill && let Err(error) = crate::alloc::dir::unmount_all(&self.allocs.alloc_dir) {
            tracing::warn!(%error, "directories for secrets stay mounted");
        }
        if let Err(error) = self.responder.store.flush().await {
            tracing::error!(%error, "cannot flush the client state");
        }
        drop(self.lock.lock().unwrap_or_else(PoisonError::into_inner).take());
    }
}
