//! Converts the configuration to the options of the HTTP and RPC listeners.

use super::data_dir::DataDir;
use super::error::AgentError;
use super::sockets::Addresses;
use super::{Local, client, discovery, seeds};
use client_agent::ClientAgent;
use config::Config;
use runtime::task::vital;
use server::{AuditLog, HttpOptions, ReloadRequest};
use std::sync::Arc;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use transport::{ConnectionLimits, Transport};

/// Opens the audit log if it is enabled.
pub(super) fn http(
    config: &Config,
    data_dir: &DataDir,
    transport: &Transport,
    local: &Arc<Local>,
    reloads: tokio::sync::mpsc::Sender<ReloadRequest>,
) -> Result<HttpOptions, AgentError> {
    let root = match config.data_dir.as_str() {
        "" if config.server.enabled => data_dir.server.clone(),
        "" => data_dir.client.clone(),
        set => set.into(),
    };
    let audit = config.audit.enabled.then(|| AuditLog::open(&config.audit, &root).map(Arc::new));
    // A client agent passes requests on, so its own `acl` block guards nothing if its servers have none.
    let (of_server, local) = (config.server.enabled.then_some(config.acl.enabled), Arc::clone(local));
    Ok(HttpOptions {
        transport: transport.clone(),
        callers: Arc::new(config.callers()?),
        has_acls: Some(Arc::new(move || of_server.unwrap_or_else(|| local.servers_have_acls()))),
        limits: config.limits.clone(),
        throttle: Arc::default(),
        audit: audit.transpose().map_err(AgentError::Audit)?,
        debug: config.enable_debug,
        reloads: Some(reloads),
    })
}

/// Why a server with this configuration would not start beside the servers that it names.
pub async fn refused_servers(config: &Config) -> Option<String> {
    let is_direct = config.rpc_listen().ok().is_none_or(|address| !address.ip().is_loopback());
    if !config.server.enabled || config.tls.rpc || !is_direct {
        return None;
    }
    let (callers, peers) =
        (config.callers_of_other_machines(), server::rpc::plain::seeds(&config.server.join().addresses()));
    server::rpc::plain::check_peers(&callers, config.acl.open_rpc_port(), peers)
        .await
        .err()
        .map(|error| error.to_string())
}

pub(super) fn rpc(config: &Config) -> ConnectionLimits {
    ConnectionLimits {
        per_address: config.limits.rpc_max_conns_per_client as usize,
        handshake_timeout: config.limits.rpc_handshake_timeout,
    }
}

/// What the HTTP ports of a client agent share.
pub(super) struct ClientPorts<'a> {
    pub(super) options: &'a HttpOptions,
    pub(super) budget: Arc<server::AnswerMemory>,
    pub(super) tasks: &'a TaskTracker,
    pub(super) cancel: &'a CancellationToken,
}

impl ClientPorts<'_> {
    pub(super) async fn serve_consul(
        &self,
        config: &Config,
        addresses: &Addresses,
        agent: &Arc<ClientAgent>,
    ) {
        let Some(listener) = discovery::consul_listener(config).await else { return };
        let servers = seeds::with_that_of_session(&client::servers(config, addresses), agent.clone());
        let served = server::serve_consul_port(
            agent.node_id(),
            servers,
            listener,
            self.options.clone(),
            self.budget.clone(),
            self.cancel.child_token(),
        );
        self.tasks.spawn(vital("consul-port", served));
    }

    pub(super) fn serve_api(&self, local: &Arc<Local>, listeners: Vec<tokio::net::TcpListener>) {
        for listener in listeners {
            let served = server::serve_client_only(
                local.clone(),
                listener,
                self.options.clone(),
                self.budget.clone(),
                self.cancel.child_token(),
            );
            self.tasks.spawn(vital("http", served));
        }
    }
}
