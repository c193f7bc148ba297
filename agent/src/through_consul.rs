//! Keeps an agent registered in Consul, and introduces a server to those that Consul lists while it knows no leader.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use client_agent::{AgentEntry, ClientAgent, ServerDirectory};
use config::{Beside, Config};
use runtime::Backoff;
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use transport::{Port, Transport};

use super::sockets::Addresses;

/// Consul's agent forgets its entries if it loses its data, so this agent looks for its own at this interval.
const REPAIR_INTERVAL: Duration = Duration::from_secs(10);
/// How often an agent without a `consul` block asks whether it may begin.
const WAIT_INTERVAL: Duration = Duration::from_secs(1);
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// A stop does not wait longer for a Consul that is away.
const DEREGISTER_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct ThroughConsul {
    directory: ServerDirectory,
    config: Config,
    addresses: Addresses,
    transport: Transport,
}

impl ThroughConsul {
    /// `None` if this agent neither registers nor is a server that looks for its peers.
    pub(super) fn of(
        config: &Config,
        addresses: &Addresses,
        transport: &Transport,
    ) -> Result<Option<Self>, String> {
        if !config.registers_in_consul() && !config.server_joins_through_consul() {
            return Ok(None);
        }
        let directory = ServerDirectory::new(&config.consul, &config.region)?;
        let (config, addresses, transport) = (config.clone(), addresses.clone(), transport.clone());
        Ok(Some(ThroughConsul { directory, config, addresses, transport }))
    }

    pub(super) async fn run(
        self,
        server: Option<Arc<server::App>>,
        client: Option<Arc<ClientAgent>>,
        beside: Option<watch::Receiver<Beside>>,
        cancel: CancellationToken,
    ) {
        let allowed = async {
            while !self.may_begin(server.as_deref(), client.as_deref(), beside.as_ref()) {
                sleep(WAIT_INTERVAL).await;
            }
        };
        if cancel.run_until_cancelled(allowed).await.is_none() {
            return;
        }
        cancel.run_until_cancelled(self.watch(server.as_deref())).await;
        let entries = self.entries();
        let removals =
            futures::future::join_all(entries.iter().map(|entry| self.directory.deregister(entry)));
        // An entry that stays fails its check, and Consul removes it later.
        let _ = tokio::time::timeout(DEREGISTER_TIMEOUT, removals).await;
    }

    /// Without a `consul` block, an agent touches Consul only if its cluster uses that, or has no other way to form.
    fn may_begin(
        &self,
        server: Option<&server::App>,
        client: Option<&ClientAgent>,
        beside: Option<&watch::Receiver<Beside>>,
    ) -> bool {
        let forms = |server: &server::App| {
            self.config.server_joins_through_consul() && server.raft.cluster_id().is_none()
        };
        let is_wanted = server.is_some_and(|server| server.services().uses_found_consul() || forms(server))
            || client.is_some_and(ClientAgent::uses_consul);
        self.config.consul.is_written
            || is_wanted && beside.is_some_and(|beside| beside.borrow().url().is_some())
    }

    async fn watch(&self, server: Option<&server::App>) {
        let (mut backoff, mut last_error) = (Backoff::new(FIRST_PAUSE, REPAIR_INTERVAL), None);
        loop {
            let mut error = None;
            for entry in self.entries() {
                error = error.or(self.directory.register(&entry).await.err());
            }
            let looking =
                server.filter(|server| self.config.server_joins_through_consul() && !server.knows_leader());
            if let Some(server) = looking {
                error = error.or(self.join(&self.addresses.rpc_advertise, server).await.err());
            }
            match error.as_ref().filter(|_| error != last_error) {
                Some(error) if server.is_some() => {
                    tracing::warn!(error, "servers cannot find each other through Consul; retrying");
                }
                Some(error) => tracing::warn!(error, "cannot register this agent in Consul; retrying"),
                None => {}
            }
            sleep(if looking.is_some() || error.is_some() { backoff.next_delay() } else { REPAIR_INTERVAL })
                .await;
            last_error = error;
        }
    }

    /// What Consul should list now. A reload may turn TLS on or off.
    fn entries(&self) -> Vec<AgentEntry> {
        let Config { consul, tls, server, client, .. } = &self.config;
        let (http, secure) = (&self.addresses.http_advertise, self.transport.has_tls(Port::Http));
        // The machine may be unable to reach its own advertised address, as behind a cloud's NAT.
        let checked = |bound: Option<&SocketAddr>, advertised: &String| {
            bound
                .filter(|_| !consul.checks_use_advertise)
                .map_or_else(|| advertised.clone(), ToString::to_string)
        };
        let http_checked = checked(self.addresses.http.first(), http);
        // Consul has no certificate that the agent would accept.
        let health = |part: &str| {
            let scheme = if secure { "https" } else { "http" };
            (!(secure && tls.verify_https_client))
                .then(|| format!("{scheme}://{http_checked}/v1/agent/health?type={part}"))
        };
        let rpc = || AgentEntry {
            role: "server",
            service: consul.server_service_name.clone(),
            is_rpc: true,
            address: self.addresses.rpc_advertise.clone(),
            check_name: consul.server_rpc_check_name.clone(),
            check_address: checked(self.addresses.rpc.as_ref(), &self.addresses.rpc_advertise),
            check_url: None,
            failures: [consul.server_failures_before_warning, consul.server_failures_before_critical],
        };
        let of_server = AgentEntry {
            is_rpc: false,
            address: http.clone(),
            check_name: consul.server_http_check_name.clone(),
            check_address: http_checked.clone(),
            check_url: health("server"),
            ..rpc()
        };
        let of_client = AgentEntry {
            role: "client",
            service: consul.client_service_name.clone(),
            is_rpc: false,
            address: http.clone(),
            check_name: consul.client_http_check_name.clone(),
            check_address: http_checked.clone(),
            check_url: health("client"),
            failures: [consul.client_failures_before_warning, consul.client_failures_before_critical],
        };
        let all = [(server.enabled, rpc()), (server.enabled, of_server), (client.enabled, of_client)];
        let wanted = all.into_iter().filter(|(runs, _)| *runs && self.config.registers_in_consul());
        wanted.map(|(_, entry)| entry).collect()
    }

    async fn join(&self, own: &str, server: &server::App) -> Result<(), String> {
        let mut others = self.directory.find().await?;
        others.remove(own);
        let greet = async |address: &String| {
            server.introduce_to(address).await.map_err(|why| format!("{address}: {why}"))
        };
        let answers = futures::future::join_all(others.iter().map(greet)).await;
        // The entry of a server that is gone is no error while another answers.
        answers.into_iter().reduce(Result::or).unwrap_or(Ok(()))
    }
}
