//! Starts a server, a client agent or both from the configuration, and runs them until a signal arrives.
//!
//! The startup order keeps failures harmless: configuration and ports are checked before any directory is touched, and
//! the server is up before the client agent connects. Only this crate wires the two together.

mod artifacts;
mod banner;
mod client;
mod consul_search;
mod data_dir;
mod departure;
mod discovery;
mod error;
mod expiry;
mod leftovers;
mod listeners;
mod look_ups;
mod membership;
mod memory;
mod metric_sinks;
mod new_address;
mod nomad_state;
mod origin;
mod own_paths;
mod proxy;
mod reload;
mod renewal;
mod seeds;
mod server;
mod settings;
mod sockets;
mod systemd;
mod telemetry;
mod through_consul;
pub mod tls;
mod warnings;

pub use client::{client_errors, network_options};
pub use error::AgentError;
pub use listeners::refused_servers;
pub use membership::is_only_server;
pub use settings::Flags;

use consul_search::ConsulSearch;
use data_dir::DataDir;
use futures::FutureExt;
use proxy::Local;
use reload::Reloader;
use runtime::task::{restarting, vital};
use runtime::{Metrics, Shutdown, shutdown, trace};
use sockets::Sockets;
use std::sync::Arc;
use through_consul::ThroughConsul;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use transport::Transport;

/// Prints a line for the person who has started the agent.
#[derive(Clone, Copy)]
pub struct Console {
    pub output: fn(&str),
    pub error: fn(&str),
}

/// Runs an agent until it is signalled to stop.
pub async fn run(flags: &Flags, console: Console) -> Result<(), AgentError> {
    client_agent::raise_open_files();
    let settings = settings::load(flags)?;
    let config = &settings.config;
    nomad_state::refuse(config)?;
    if flags.end_tasks {
        return end_tasks(config).await;
    }
    let transport = Transport::default();
    membership::check_key(config)?;
    let tls_warnings = tls::load(config, &transport)?;
    let trace = trace::init(&telemetry::logs(config))?;
    runtime::task::log_panics();
    let process = Arc::new(runtime::metrics::Process::started());
    Metrics::global().configure(telemetry::settings(config));
    Metrics::global().register(&process);
    runtime::task::spawn(vital("certificates", expiry::announce(transport.clone(), config.tls.managed)));
    let shutdown = Shutdown::new();
    shutdown.end_on_signals().map_err(AgentError::Signals)?;
    // Before the start, or a reload that comes during it would end the process.
    let signals =
        [shutdown::reloads().map_err(AgentError::Signals)?, shutdown::dumps().map_err(AgentError::Signals)?];
    let (reloads, asked) = mpsc::channel(1);
    let running = Running::start(&settings, transport, reloads).await;
    let running = match running {
        Ok(running) => running,
        Err(error) => {
            // Otherwise the log is the console, which gets the error anyway.
            if !config.log_file.is_empty() {
                tracing::error!(%error, "cannot start");
            }
            trace.shutdown().await;
            return Err(error);
        }
    };
    (console.output)(&banner::text(&settings, &running));
    for warning in settings.warnings.iter().chain(&tls_warnings) {
        tracing::warn!("{warning}");
    }
    let reloader = Reloader::new(flags, &settings, &running);
    if let Some(renewal) = renewal::Renewal::of(&settings, &running, reloader.additional_names.subscribe()) {
        let shutdown = shutdown.clone();
        let renewing = restarting("renewal", move || renewal.clone().run(shutdown.clone()));
        running.front.spawn(running.cancel.child_token().run_until_cancelled_owned(renewing));
    }
    warnings::Warnings::of(config, &running).start(&running);
    let listening = runtime::task::spawn(vital(
        "signals",
        on_signals(signals, asked, reloader, trace, shutdown.clone(), console),
    ));
    if config.client.drain_on_shutdown.is_some() && !config.leave_on_interrupt {
        tracing::warn!(
            "drain_on_shutdown needs leave_on_interrupt to act on SIGINT, which Drover's unit for systemd sends"
        );
    }
    let reason = tokio::select! {
        reason = shutdown.triggered() => Some(reason),
        () = new_address::arrives(&config.follow_addresses) => None,
    };
    if let Some(reason) = reason {
        end(running, config, reason).await;
    } else {
        shutdown.trigger(shutdown::Reason::Requested);
        running.stop(false).await;
    }
    if let Ok(trace) = listening.await {
        trace.shutdown().await;
    }
    if reason.is_none() { Err(AgentError::StartAgain(new_address::start_again())) } else { Ok(()) }
}

async fn end(running: Running, config: &config::Config, reason: shutdown::Reason) {
    systemd::tell(systemd::STOPPING);
    tracing::info!(?reason, "agent is shutting down");
    let leaves = match reason {
        shutdown::Reason::Interrupt => config.leave_on_interrupt,
        shutdown::Reason::Terminate => config.leave_on_terminate,
        shutdown::Reason::Requested => false,
    };
    if let Some(client) = &running.client {
        departure::prepare(client, config, leaves).await;
    }
    running.stop(leaves).await;
}

/// Stops the tasks that an earlier agent has left running.
pub async fn end_tasks(config: &config::Config) -> Result<(), AgentError> {
    let engines = client::engines(config)?;
    let (state, allocs) = (config.client_state_dir(), config.alloc_dir());
    client_agent::end_tasks(&state, &allocs, engines).await.map_err(AgentError::EndTasks)
}

/// The running components of an agent.
struct Running {
    sockets: sockets::Addresses,
    http: ::server::HttpOptions,
    data_dir: DataDir,
    server: Option<::server::Server>,
    client: Option<Arc<client_agent::ClientAgent>>,
    named_servers: watch::Sender<Vec<String>>,
    /// Background watchers, and the HTTP listener of a client-only agent.
    front: tokio_util::task::TaskTracker,
    cancel: CancellationToken,
}

impl Running {
    async fn start(
        settings: &settings::Settings,
        transport: Transport,
        reloads: mpsc::Sender<::server::ReloadRequest>,
    ) -> Result<Running, AgentError> {
        let config = &settings.config;
        let sockets = Sockets::bind(config)?;
        let addresses = sockets.addresses.clone();
        let consul = ThroughConsul::of(config, &addresses, &transport).map_err(AgentError::Flag)?;
        let data_dir = DataDir::open(config)?;
        let search = ConsulSearch::begin(config).await;
        let beside = search.as_ref().map(ConsulSearch::results);
        let local = Arc::new(Local::new(config));
        let front = tokio_util::task::TaskTracker::new();
        // Not a child of the process's token: client agent and server must stop in order, not both at the signal.
        let components = CancellationToken::new();
        let http = listeners::http(config, &data_dir, &transport, &local, reloads)?;
        let (server, client_only_listeners) = if config.server.enabled {
            let mut options = server::options(config, &data_dir, &addresses, &http.transport, local.clone());
            options.consul_search.beside.clone_from(&beside);
            let listeners = ::server::Listeners { http: sockets.http, rpc: sockets.rpc };
            let started =
                ::server::Server::start(options, http.clone(), listeners, components.child_token()).await;
            (Some(started.map_err(AgentError::Server)?), Vec::new())
        } else {
            (None, sockets.http)
        };
        let budget = memory::budget_of_client(server.as_ref(), &config.limits);
        let client = if config.client.enabled {
            let options = client_agent::Options {
                transport,
                callers: http.callers.clone(),
                consul_beside: beside.clone(),
                stream_budget: Some(Arc::new(memory::StreamsOfNode(budget.clone()))),
                machine_id: settings.grant.as_ref().map(|grant| grant.machine.id),
                ..client::options(settings, &data_dir, &addresses)?
            };
            let started = client_agent::start(options, components.child_token()).await;
            match started {
                Ok(agent) => Some(Arc::new(agent)),
                Err(error) => {
                    if let Some(server) = server {
                        server.shutdown().await;
                    }
                    return Err(AgentError::Client(error));
                }
            }
        } else {
            None
        };
        let ports = listeners::ClientPorts { options: &http, budget, tasks: &front, cancel: &components };
        if let Some(agent) = &client {
            local.set_agent(agent.clone());
            ports.serve_consul(config, &addresses, agent).await;
        }
        ports.serve_api(&local, client_only_listeners);
        let until_stop =
            |work| drop(front.spawn(components.child_token().run_until_cancelled_owned(work).boxed()));
        let telemetry = config.telemetry.clone();
        until_stop(restarting("metric-sinks", move || metric_sinks::push(telemetry.clone())));
        if let Some(server) = &server {
            let (config, app, cancel) = (config.clone(), server.app().clone(), components.child_token());
            front.spawn(restarting("seeds", move || {
                seeds::watch(config.clone(), app.clone(), cancel.clone())
            }));
        }
        if memory::is_scarce(&config.limits) {
            ::memory::return_freed_at_once();
        } else if let Some(app) = server.as_ref().map(|server| server.app().clone()) {
            until_stop(restarting("memory", move || memory::watch(app.clone())));
        }
        let named_servers = watch::Sender::new(client::servers(config, &addresses));
        let app = server.as_ref().map(|server| server.app().clone());
        until_stop(look_ups::run(config, app.clone(), client.clone(), named_servers.subscribe()));
        if let Some(search) = search {
            let looking = vital("consul-search", search.run(app.clone()));
            front.spawn(components.child_token().run_until_cancelled_owned(looking));
        }
        if let Some(consul) = consul {
            front.spawn(vital(
                "servers-in-consul",
                consul.run(app, client.clone(), beside, components.child_token()),
            ));
        }
        if config.dev_mode
            && let Ok(engines) = client::engines(config)
        {
            until_stop(restarting("leftovers", move || leftovers::clear(engines.clone())));
        }
        front.close();
        Ok(Running {
            sockets: addresses,
            http,
            data_dir,
            server,
            client,
            named_servers,
            front,
            cancel: components,
        })
    }

    /// Stops the client agent first, so that its last status updates still reach the local server.
    async fn stop(self, leaves: bool) {
        if let Some(client) = &self.client {
            client.shutdown().await;
        }
        if let Some(server) = self.server {
            if leaves {
                server.leave().await;
            }
            server.shutdown().await;
        }
        self.cancel.cancel();
        self.front.wait().await;
        drop(self.data_dir);
    }
}

/// Handles signals until the agent stops: SIGHUP or a request reloads a part of the configuration, SIGUSR1
/// dumps the metrics to standard error. Returns the trace, which is shut down last.
async fn on_signals(
    [mut reloads, mut dumps]: [shutdown::Occurrences; 2],
    mut asked: mpsc::Receiver<::server::ReloadRequest>,
    mut reloader: Reloader,
    trace: trace::Trace,
    end: Shutdown,
    console: Console,
) -> trace::Trace {
    systemd::tell(systemd::READY);
    loop {
        tokio::select! {
            _reason = end.triggered() => return trace,
            // The log has the outcome, also if the caller has gone.
            Some(()) = reloads.next() => drop(reloader.reload(&trace)),
            Some(caller) = asked.recv() => drop(caller.send(reloader.reload(&trace))),
            Some(()) = dumps.next() => {
                (console.error)(&Metrics::global().to_prometheus(&runtime::metrics::Audience::Unlimited));
            }
        }
    }
}
