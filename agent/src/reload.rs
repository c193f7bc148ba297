//! What SIGHUP and `/v1/agent/reload` reload: the files of log and audit log, and the keys of [`RELOADED`].

use super::error::AgentError;
use super::sockets::Addresses;
use super::{client, settings, systemd, tls};
use client_agent::ClientAgent;
use config::Config;
use config::Written;
use runtime::trace::Trace;
use server::HttpOptions;
use std::sync::Arc;

/// Keys and blocks that take effect without a restart.
const RELOADED: [&str; 13] = [
    "log_level",
    "tls",
    "consul.service_id_prefix",
    "client.cpu_total_compute",
    "client.memory_total_mb",
    "client.network_interface",
    "client.network_speed",
    "client.preferred_address_family",
    "client.meta",
    "client.host_volume",
    "client.servers",
    "client.server_join.retry_join",
    "client.server_join.start_join",
];

pub(super) struct Reloader {
    flags: settings::Flags,
    /// The names and addresses of the certificate that is in use.
    certificate_names: Vec<String>,
    /// `tls.additional_names`, which the renewal follows.
    pub(super) additional_names: tokio::sync::watch::Sender<Vec<String>>,
    /// The configuration at the start, which stays in force for all other keys.
    started_with: Config,
    written_at_start: Written,
    addresses: Addresses,
    http: HttpOptions,
    client: Option<Arc<ClientAgent>>,
    /// The client agent's entries for its servers, from which its look-ups start again.
    named_servers: tokio::sync::watch::Sender<Vec<String>>,
}

impl Reloader {
    pub(super) fn new(
        flags: &settings::Flags,
        settings: &settings::Settings,
        running: &super::Running,
    ) -> Reloader {
        let config = &settings.config;
        Reloader {
            flags: flags.clone(),
            certificate_names: transport::certificate::names_in(&config.tls.cert_file),
            additional_names: tokio::sync::watch::Sender::new(config.tls.additional_names.clone()),
            started_with: config.clone(),
            written_at_start: settings.written.clone(),
            addresses: running.sockets.clone(),
            http: running.http.clone(),
            client: running.client.clone(),
            named_servers: running.named_servers.clone(),
        }
    }

    /// Logs the outcome. The error says what is wrong with the configuration.
    pub(super) fn reload(&mut self, trace: &Trace) -> Result<(), String> {
        systemd::tell(&systemd::reloading());
        trace.reopen_log();
        if let Some(audit) = &self.http.audit {
            audit.reopen();
        }
        let outcome = self.apply(trace).map_err(|error| error.to_string());
        if let Err(error) = &outcome {
            tracing::error!(%error, "reload failed; the configuration is unchanged");
        }
        systemd::tell(systemd::READY);
        outcome
    }

    fn apply(&mut self, trace: &Trace) -> Result<(), AgentError> {
        let settings::Settings { config: new, written, .. } = settings::load(&self.flags)?;
        let for_client = client::reloaded(&new, &self.addresses);
        // An interface that was missing from the start must not keep a certificate from being renewed.
        if new.client.network_interface != self.started_with.client.network_interface
            && let Some(name) = for_client.network_interface.as_ref().filter(|name| !is_here(name))
        {
            return Err(AgentError::Flag(format!(
                "client.network_interface: {name:?} has no address on this machine"
            )));
        }
        if new.tls.managed != self.started_with.tls.managed {
            return Err(AgentError::Flag("tls.managed cannot change while the agent runs".to_owned()));
        }
        let config = Config { tls: new.tls.clone(), ..self.started_with.clone() };
        for warning in tls::load(&config, &self.http.transport)? {
            tracing::warn!("{warning}");
        }
        self.warn_of_lost_names(&config.tls.cert_file);
        self.additional_names.send_replace(config.tls.additional_names);
        if let Some(agent) = &self.client {
            let servers = for_client.servers.clone();
            agent.reload(for_client);
            self.named_servers.send_replace(servers);
        }
        let level = trace.set_level(&new.log_level);
        for key in self.written_at_start.changed(&written).into_iter().filter(|key| !is_reloaded(key)) {
            tracing::warn!(key, "this key has changed, and takes effect at the next start");
        }
        match level {
            Ok(()) => tracing::info!(level = new.log_level, "configuration reloaded"),
            Err(error) => tracing::error!(%error, "reload failed; the log level is unchanged"),
        }
        Ok(())
    }

    /// A certificate that is renewed without its additional names locks out the users of those names.
    fn warn_of_lost_names(&mut self, cert_file: &str) {
        let mut lost =
            std::mem::replace(&mut self.certificate_names, transport::certificate::names_in(cert_file));
        lost.retain(|name| !self.certificate_names.contains(name));
        if !lost.is_empty() && !cert_file.is_empty() {
            let names = lost.join(", ");
            tracing::warn!(
                names,
                "the new certificate lacks names that the old one had; callers that use them will fail"
            );
        }
    }
}

fn is_reloaded(key: &str) -> bool {
    let covers =
        |block: &&str| key.strip_prefix(*block).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    RELOADED.iter().any(covers)
}

/// Whether this machine has the interface or the IP address that `client.network_interface` names.
fn is_here(name: &str) -> bool {
    let mut addresses =
        runtime::network::devices().into_iter().flatten().flat_map(|(_, addresses)| addresses);
    runtime::network::has_device(name) || addresses.any(|address| name.parse() == Ok(address.addr()))
}
