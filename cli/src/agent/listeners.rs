//! Converts the configuration to the options of the HTTP and RPC listeners.

use super::data_dir::DataDir;
use super::error::AgentError;
use config::Config;
use server::{AuditLog, HttpOptions, ReloadRequest};
use std::sync::Arc;
use transport::{ConnectionLimits, Transport};

/// Opens the audit log if it is enabled.
pub(super) fn http(
    config: &Config,
    data_dir: &DataDir,
    transport: &Transport,
    reloads: tokio::sync::mpsc::Sender<ReloadRequest>,
) -> Result<HttpOptions, AgentError> {
    let root = match config.data_dir.as_str() {
        "" if config.server.enabled => data_dir.server.clone(),
        "" => data_dir.client.clone(),
        set => set.into(),
    };
    let audit = config.audit.enabled.then(|| AuditLog::open(&config.audit, &root).map(Arc::new));
    Ok(HttpOptions {
        transport: transport.clone(),
        limits: config.limits.clone(),
        throttle: Arc::default(),
        audit: audit.transpose().map_err(AgentError::Audit)?,
        debug: config.enable_debug,
        reloads: Some(reloads),
    })
}

pub(super) fn rpc(config: &Config) -> ConnectionLimits {
    ConnectionLimits {
        per_address: config.limits.rpc_max_conns_per_client as usize,
        handshake_timeout: config.limits.rpc_handshake_timeout,
    }
}
