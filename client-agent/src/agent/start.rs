//! Starts the agent layer by layer, from its stored state to its session with a server.

use std::sync::Arc;
use std::time::Duration;

use drivers::network::Networks;
use drivers::{Drivers, NodeFacts, supervised};
use futures::future::{BoxFuture, FutureExt};
use model::{DesiredStatus, NodeId};
use parking_lot::Mutex;
use proto::v1::ServerList;
use runtime::task::{restarting, vital};
use tokio::sync::{OnceCell, mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use workdir::AllocDir;

use super::lock::take_lock;
use super::{ClientAgent, Inner, StartError};
use crate::alloc::context::AllocContext;
use crate::alloc::network_probe::NetworkProbe;
use crate::alloc::{allocations, daemon_ports, disk_usage, gc, guard, network_watch, oom_watch};
use crate::api::discovery;
use crate::api::http::responder::Responder;
use crate::api::metrics::ClientMetrics;
use crate::api::stats::recent::Recent;
use crate::api::stats::sampler;
use crate::clock::{self, now_ns};
use crate::node::access::Access;
use crate::node::consul_in_use;
use crate::node::csi::Csi;
use crate::node::damaged_files::DamagedFiles;
use crate::node::devices::DeviceFinder;
use crate::node::fingerprint::{self, platform::Platform};
use crate::node::firmware::{Firmware, uuid_of_machine};
use crate::node::identity::{Identity, first_id};
use crate::node::live::{DynamicMeta, LiveNode};
use crate::node::marks::Marks;
use crate::node::mount_guard::MountGuard;
use crate::node::secret_plugins::SecretPlugins;
use crate::node::store::Store;
use crate::node::store::rows::Restored;
use crate::node::store::task_row::Phase;
use crate::node::tokens::NodeTokens;
use crate::node::volumes::Volumes;
use crate::node::{disk_survey, disk_watch};
use crate::options::Options;
use crate::peers::api_client::ApiAddress;
use crate::peers::consul::Consul;
use crate::peers::consul::ledger::Ledger;
use crate::peers::consul::registrations::Registrations;
use crate::peers::consul::servers::ServerDirectory;
use crate::peers::vault::Vault;
use crate::session::{Session, SessionTiming};
use crate::task::config::ConfigInputs;
use crate::task::consul_token::SharedSources;
use crate::task::context::TaskContext;
use crate::task::env::inherited::Inherited;
use crate::task::hook::artifacts::ArtifactFetcher;

pub(super) async fn begin(
    mut options: Options,
    cancel: CancellationToken,
) -> Result<ClientAgent, StartError> {
    super::signals::handle_ignored();
    make_directories(&mut options)?;
    let lock = take_lock(&options.state_dir).await?;
    let identity = Identity::load(&options.state_dir, first_id(&options))?;
    let (store, mut restored) = open_store(&options).await?;
    let marks = Marks::renew(&options.state_dir);
    if let Some(correction_ns) = store.clock_correction_ns() {
        clock::assume(correction_ns);
    }
    distrust_lost_tasks(&options, &mut restored);
    let (node, drivers) = find_node(&options, identity.id, std::mem::take(&mut restored.dynamic_meta)).await;
    // Before any task starts again, and before the servers hear of the node.
    let mut devices = DeviceFinder::new(options.devices.clone());
    devices.update(&node).await;
    let silent_cloud = Platform::ask_first(&options, &node).await;
    tracing::info!(node = %node.id(), name = node.now().name, allocs = restored.allocs.len(), "starting client agent");

    let directory =
        options.servers_from_consul.then(|| ServerDirectory::new(&options.consul, &options.region));
    let directory = directory.transpose().map_err(StartError::Settings)?;
    let contact = watch::Sender::new(Some(now_ns()));
    let allocs = Arc::new(alloc_context(&options, node, drivers, store, contact.subscribe()).await?);
    allocs.tasks.secret_plugins.find(&allocs.tasks.node).await;
    disk_watch::look(&allocs.tasks.node, &allocs.tasks.store, &allocs.tasks.disk).await;
    let responder = Arc::new(responder(&options, &allocs).await?);
    responder.damaged_files.report().await;

    let tracker = TaskTracker::new();
    discovery::start(&allocs, options.dns, options.callers.clone(), &tracker).await;
    spawn_watchers(&options, &allocs, &responder, silent_cloud, &tracker);
    let watching = vital("devices", devices.watch(Arc::clone(&allocs.tasks.node)));
    tracker.spawn(allocs.tasks.cancel.clone().run_until_cancelled_owned(watching).boxed());
    if let Some(shipper) = allocs.shipper.clone() {
        let shipping =
            vital("log-shipping", crate::alloc::log_shipping::run(shipper, Arc::clone(&allocs.tasks.node)));
        tracker.spawn(allocs.tasks.cancel.clone().run_until_cancelled_owned(shipping).boxed());
    }
    let reloaded = watch::Sender::new(options.clone());
    spawn_address_watchers(&reloaded, &allocs, &tracker);
    let cluster_id = std::mem::take(&mut restored.cluster_id);
    let allocations = match marks.has_moved() {
        true => allocations::begin_when_admitted(&allocs, &tracker, restored),
        false => allocations::begin(&allocs, &tracker, restored),
    };
    daemon_ports::reserve_first(&allocs, &options).await;
    let session = session(
        &options,
        &allocs,
        &responder,
        contact,
        allocations.clone(),
        (identity.secret, marks),
        cluster_id,
    );
    let servers = watch::Sender::new(options.servers.clone());
    let (server, told_servers) = (session.server.subscribe(), session.told_servers.subscribe());
    network_watch::note_address_family(&allocs).await;
    spawn_network_watchers(&options, &allocs, &told_servers, &tracker);
    tracker.spawn(vital("session", session.run(servers.subscribe(), directory)));

    let inner = Arc::new(Inner {
        _metrics: ClientMetrics::register(
            &responder,
            &allocs.tasks.http_address,
            options.collection_interval,
        ),
        allocs,
        responder,
        servers,
        server,
        told_servers,
        tracker,
        allocations,
        lock: Mutex::new(Some(lock)),
        ended: OnceCell::new(),
        options: reloaded,
    });
    runtime::task::spawn(end_on_cancel(Arc::clone(&inner), cancel));
    Ok(ClientAgent { inner })
}

/// Also resolves the links in both paths, so that the agent can compare them with paths from the kernel.
#[expect(clippy::disallowed_methods, reason = "both paths are the operator's")]
fn make_directories(options: &mut Options) -> Result<(), StartError> {
    for path in [&mut options.state_dir, &mut options.alloc_dir] {
        let made = std::fs::create_dir_all(&*path).and_then(|()| path.canonicalize());
        *path = made.map_err(|source| StartError::Directory { path: path.clone(), source })?;
    }
    let Some(group) = options.task_log_group else { return Ok(()) };
    workdir::show_allocations_to(&options.alloc_dir, group).map_err(StartError::LogGroup)
}

async fn open_store(options: &Options) -> Result<(Store, Restored), StartError> {
    let state_dir = options.state_dir.clone();
    let opened = runtime::task::spawn_blocking(move || Store::open(&state_dir)).await;
    let opened = opened.map_err(|error| StartError::State(error.to_string()))?;
    opened.map_err(|error| StartError::State(error.to_string()))
}

/// Tasks that went down with the agent, as when its whole unit was killed, may have been replaced since. So their
/// allocations need a server's word again, as after a reboot.
fn distrust_lost_tasks(options: &Options, restored: &mut Restored) {
    for (id, found) in &mut restored.allocs {
        let root = AllocDir::of(&options.alloc_dir, *id);
        let mut running = found.tasks.iter().filter(|(_, task)| task.phase == Phase::Running);
        if let Some(row) = found.row.as_mut().filter(|row| row.alloc.desired_status == DesiredStatus::Run)
            && running.any(|(name, task)| supervised::is_lost(&root.task(name).control, task.generation))
        {
            row.confirmed_in.clear();
        }
    }
}

async fn find_node(options: &Options, id: NodeId, meta: DynamicMeta) -> (Arc<LiveNode>, Drivers) {
    let node = fingerprint::node(options, id);
    let drivers = Drivers::new(options.drivers(), NodeFacts { id, cpu_mhz: node.resources.cpu_shares });
    let node = fingerprint::drivers(node, &drivers).await;
    (Arc::new(LiveNode::new(node, options.region.clone(), meta)), drivers)
}

pub(super) async fn alloc_context(
    options: &Options,
    node: Arc<LiveNode>,
    drivers: Drivers,
    store: Store,
    contact: watch::Receiver<Option<i64>>,
) -> Result<AllocContext, StartError> {
    let mut consul = Consul::new(options.consul.clone()).map_err(StartError::Settings)?;
    consul.beside.clone_from(&options.consul_beside);
    consul_in_use::report(&node, &consul);
    let consul = Arc::new(consul);
    let networks =
        Networks::new(drivers.docker(), drivers.podman(), options.bridge_network.clone(), &options.cni)
            .for_node(&node.now());
    let tasks = Arc::new(task_context(options, node, drivers, store, &consul).await?);
    let consul = Arc::new(Registrations::new(consul, Arc::clone(&tasks.inputs.consul)));
    let machine =
        shipping::Machine { clock_correction: clock::correction_ns, proxy_for: transport::proxy_for };
    let shipper = (!options.log_sinks.is_empty())
        .then(|| shipping::Shipper::new(&options.log_sinks, &options.state_dir, machine));
    Ok(AllocContext {
        shipper: shipper.transpose().map_err(|error| StartError::Settings(error.to_string()))?,
        networks,
        guard: Default::default(),
        daemon_ports: daemon_ports::DaemonPorts::new(options),
        tasks,
        alloc_dir: options.alloc_dir.clone(),
        task_log_group: options.task_log_group,
        consul,
        registry: Arc::default(),
        outbox: Arc::default(),
        contact,
    })
}

async fn task_context(
    options: &Options,
    node: Arc<LiveNode>,
    drivers: Drivers,
    store: Store,
    consul: &Arc<Consul>,
) -> Result<TaskContext, StartError> {
    let secrets_from_variables = options.vault.secrets_from_variables && !options.vault.enabled;
    let cancel = CancellationToken::new();
    let volumes = Volumes::open(options.volumes.clone(), &options.state_dir, Arc::clone(&node)).await;
    let unlisted = |source| StartError::Directory { path: options.state_dir.join("volumes"), source };
    Ok(TaskContext {
        volumes: Arc::new(volumes.map_err(unlisted)?),
        halts: Default::default(),
        inputs: Arc::new(ConfigInputs {
            node: Arc::clone(&node),
            env: Inherited::of_agent(&options.env_allowlist, &options.env_denylist),
            cores: Default::default(),
            csi: Arc::new(Csi::open(&options.state_dir, Arc::clone(&node), cancel.clone())),
            consul: Arc::new(Ledger::open(&options.state_dir, &options.alloc_dir)),
            vault: Vault::new(&options.vault).map_err(StartError::Settings)?,
        }),
        node,
        disk: disk_watch::probe_of([options.alloc_dir.clone(), options.state_dir.clone()]),
        access: Arc::new(Access::load(&options.state_dir)),
        tallies: Arc::default(),
        consul: Arc::clone(consul),
        remotes: SharedSources::new(consul, secrets_from_variables, &options.templates),
        answers: Arc::default(),
        inquiries: Arc::default(),
        short_names: options.short_names,
        addresses: options.separate_namespaces.then(Arc::default),
        signing: Arc::default(),
        secret_plugins: SecretPlugins::new(options.secret_plugin_dir.clone()),
        templates: Arc::new(options.templates.clone()),
        store,
        drivers,
        users: options.users.clone(),
        http_address: ApiAddress {
            host_port: options.http_advertise.clone(),
            transport: options.transport.clone(),
            source: None,
        },
        artifacts: ArtifactFetcher {
            program: options.supervisor_exe.clone(),
            limits: options.artifact_limits,
            isolation: options.artifact_isolation.clone(),
            variables: options.artifact_variables.clone(),
        },
        mint: runtime::Mint::random(),
        max_kill_timeout_ns: options.max_kill_timeout_ns,
        cancel,
    })
}

async fn responder(options: &Options, allocs: &AllocContext) -> Result<Responder, StartError> {
    let tasks = &allocs.tasks;
    let mount_guard = Arc::new(MountGuard::new(options, Arc::clone(&tasks.node), Arc::clone(&tasks.access)));
    for driver in tasks.drivers.iter() {
        let info = tasks.node.now().drivers.get(driver.name()).cloned().unwrap_or_default();
        mount_guard.look(&**driver, &info).await;
    }
    Ok(Responder {
        mount_guard,
        damaged_files: DamagedFiles::new(&options.state_dir, Arc::clone(&tasks.node)),
        firmware: Firmware::compare(&options.state_dir, uuid_of_machine(), Arc::clone(&tasks.node)),
        node_tokens: NodeTokens::load(&options.state_dir, &options.intro_token),
        volumes: Arc::clone(&tasks.volumes),
        node: Arc::clone(&tasks.node),
        inputs: Arc::clone(&tasks.inputs),
        access: Arc::clone(&tasks.access),
        tallies: Arc::clone(&tasks.tallies),
        inquiries: Arc::clone(&tasks.inquiries),
        registry: Arc::clone(&allocs.registry),
        drivers: tasks.drivers.clone(),
        remote_exec: options.remote_exec,
        supervisor_exe: options.supervisor_exe.clone(),
        stream_budget: options.stream_budget.clone(),
        store: tasks.store.clone(),
        alloc_dir: options.alloc_dir.clone(),
        samples: Default::default(),
        cpu_times: Default::default(),
        history: Default::default(),
        host_stats: Recent::new(options.collection_interval),
        cancel: tasks.cancel.clone(),
    })
}

/// Starts the loops that run until the agent ends.
fn spawn_watchers(
    options: &Options,
    allocs: &Arc<AllocContext>,
    responder: &Arc<Responder>,
    silent_cloud: Option<Platform>,
    tracker: &TaskTracker,
) {
    let until_end =
        |work| drop(tracker.spawn(allocs.tasks.cancel.clone().run_until_cancelled_owned(work).boxed()));
    let (drivers, node) = (allocs.tasks.drivers.clone(), Arc::clone(&allocs.tasks.node));
    let mount_guard = Arc::clone(&responder.mount_guard);
    let tasks = Arc::clone(&allocs.tasks);
    until_end(restarting("disk-watch", move || {
        disk_watch::watch(Arc::clone(&tasks.node), tasks.store.clone(), Arc::clone(&tasks.disk))
    }));
    let (surveyed, own) = (Arc::clone(responder), [options.alloc_dir.clone(), options.state_dir.clone()]);
    until_end(restarting("disk-survey", move || {
        let (responder, own) = (Arc::clone(&surveyed), own.clone());
        async move {
            let Responder { node, volumes, drivers, damaged_files, .. } = &*responder;
            tokio::join!(
                disk_survey::watch(node, volumes, drivers, &own),
                volumes.restore(),
                volumes.watch_files(),
                damaged_files.watch()
            );
        }
    }));
    if let Some(docker) = drivers.docker() {
        until_end(restarting("image-collection", move || {
            let docker = docker.clone();
            async move { docker.collect_images().await }
        }));
    }
    if let Some(platform) = silent_cloud {
        until_end(restarting("cloud-attributes", move || platform.clone().keep_asking()));
    }
    until_end(restarting("driver-health", move || {
        fingerprint::driver::watch(drivers.clone(), Arc::clone(&node), Arc::clone(&mount_guard))
    }));
    let watched = Arc::clone(allocs);
    until_end(restarting("oom-watch", move || oom_watch::watch(Arc::clone(&watched))));
    if let Some(limits) = options.gc {
        let allocs = Arc::clone(allocs);
        until_end(restarting("alloc-collection", move || gc::watch(Arc::clone(&allocs), limits)));
    }
    let (responder, interval_ms) = (Arc::clone(responder), options.history_interval_ms);
    until_end(restarting("usage-history", move || sampler::run(Arc::clone(&responder), interval_ms)));
    let (registry, pause) =
        (Arc::clone(&allocs.registry), Duration::from_millis(options.disk_scan_interval_ms));
    until_end(restarting("disk-usage", move || disk_usage::watch(Arc::clone(&registry), pause)));
}

/// Starts the loops that follow the node's addresses and ports. Call it before the first allocation begins.
fn spawn_address_watchers(
    reloaded: &watch::Sender<Options>,
    allocs: &Arc<AllocContext>,
    tracker: &TaskTracker,
) {
    let until_end = |work: BoxFuture<'static, ()>| {
        drop(tracker.spawn(allocs.tasks.cancel.clone().run_until_cancelled_owned(work).boxed()))
    };
    let addresses = fingerprint::address_watch::watch(reloaded.subscribe(), Arc::clone(&allocs.tasks.node));
    until_end(vital("addresses", addresses).boxed());
    allocs.guard.expect_guard();
    let (context, options) = (Arc::clone(allocs), reloaded.subscribe());
    until_end(restarting("guard", move || guard::keep(Arc::clone(&context), options.clone())));
    if allocs.daemon_ports.is_some() {
        let (context, options) = (Arc::clone(allocs), reloaded.subscribe());
        until_end(restarting("daemon-ports", move || {
            daemon_ports::watch(Arc::clone(&context), options.clone())
        }));
    }
}

fn spawn_network_watchers(
    options: &Options,
    allocs: &Arc<AllocContext>,
    servers: &watch::Receiver<ServerList>,
    tracker: &TaskTracker,
) {
    // No other user can read the firewall or run the plugins.
    if !nix::unistd::geteuid().is_root() {
        return;
    }
    let until_end =
        |work| drop(tracker.spawn(allocs.tasks.cancel.clone().run_until_cancelled_owned(work).boxed()));
    let Options { probes_networks, owns_network, dev, .. } = *options;
    let (allocs, state_dir, servers) = (Arc::clone(allocs), options.state_dir.clone(), servers.clone());
    until_end(restarting("network-watch", move || {
        let probe =
            probes_networks.then(|| NetworkProbe::new(Arc::clone(&allocs), servers.clone(), owns_network));
        network_watch::watch(Arc::clone(&allocs), state_dir.clone(), probe, !dev)
    }));
}

fn session(
    options: &Options,
    allocs: &AllocContext,
    responder: &Arc<Responder>,
    contact: watch::Sender<Option<i64>>,
    allocations: mpsc::Sender<allocations::Message>,
    (secret, marks): (String, Marks),
    cluster_id: String,
) -> Session {
    let tasks = &allocs.tasks;
    Session {
        told_servers: watch::Sender::default(),
        transport: options.transport.clone(),
        pace: SessionTiming {
            reconnect_min_ms: options.reconnect_min_ms,
            reconnect_max_ms: options.reconnect_max_ms,
            status_gather_ms: options.status_gather_ms,
        },
        node: Arc::clone(&tasks.node),
        access: Arc::clone(&tasks.access),
        consul: Arc::clone(&tasks.consul),
        store: tasks.store.clone(),
        outbox: Arc::clone(&allocs.outbox),
        answers: Arc::clone(&tasks.answers),
        signing: Arc::clone(&tasks.signing),
        responder: Arc::clone(responder),
        mint: tasks.mint.clone(),
        contact,
        server: watch::Sender::default(),
        cancel: tasks.cancel.clone(),
        secret,
        marks,
        cluster_id,
        allocations,
    }
}

async fn end_on_cancel(inner: Arc<Inner>, cancel: CancellationToken) {
    tokio::select! {
        () = cancel.cancelled() => inner.shutdown().await,
        () = inner.responder.cancel.cancelled() => {}
    }
}
