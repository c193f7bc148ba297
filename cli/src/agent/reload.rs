//! What SIGHUP reloads: the log level, the files of log and audit log, and the `tls` block with its files.

use super::error::AgentError;
use super::{settings, tls};
use crate::command::agent::AgentArgs;
use client_agent::ClientAgent;
use runtime::Config;
use runtime::trace::Trace;
use server::HttpOptions;
use std::sync::Arc;

pub(super) struct Reloader {
    pub(super) args: AgentArgs,
    /// The configuration at the start, which stays in force for all other keys.
    pub(super) started_with: Config,
    pub(super) http: HttpOptions,
    pub(super) client: Option<Arc<ClientAgent>>,
}

impl Reloader {
    pub(super) fn reload(&self, trace: &Trace) {
        trace.reopen_log();
        if let Some(audit) = &self.http.audit {
            audit.reopen();
        }
        if let Err(error) = self.apply(trace) {
            tracing::error!(%error, "reload failed; the configuration is unchanged");
        }
    }

    fn apply(&self, trace: &Trace) -> Result<(), AgentError> {
        let Config { tls, log_level, .. } = settings::load(&self.args)?.config;
        let config = Config { tls, ..self.started_with.clone() };
        for warning in tls::load(&config, &self.http.transport)? {
            tracing::warn!("{warning}");
        }
        if let Some(client) = &self.client {
            client.set_tls_enabled(config.tls.http);
        }
        match trace.set_level(&log_level) {
            Ok(()) => {
                tracing::info!(level = log_level, "configuration reloaded; only the log level and TLS change")
            }
            Err(error) => tracing::error!(%error, "reload failed; the log level is unchanged"),
        }
        Ok(())
    }
}
