//! Asks this machine's agent whether it is in the cluster. A joining machine has no ACL token, and this needs none.

use commands::args::Connection;
use commands::http::{ApiClient, HttpError};
use config::Config;
use enrollment::MachineDir;
use serde_json::Value;
use std::time::Duration;
use thiserror::Error;
use tokio::time::{Instant, sleep, timeout};
use transport::ClientTls;

const PAUSE: Duration = Duration::from_millis(200);
const PROBE_LIMIT: Duration = Duration::from_secs(5);

#[derive(Debug, Error)]
pub(super) enum Absence {
    #[error("its API does not respond: {0}")]
    Silent(String),
    #[error(
        "its server reports {message:?}; the other servers must have a leader, and a firewall must let them connect \
         to {address}"
    )]
    Server { message: String, address: String },
    #[error("its node reports {0:?}")]
    Node(String),
}

pub(super) async fn wait(config: &Config, machine: &MachineDir, limit: Duration) -> Result<(), Absence> {
    let began = Instant::now();
    loop {
        match probe(config, machine).await {
            Err(_) if began.elapsed() < limit => sleep(PAUSE).await,
            last => return last,
        }
    }
}

/// A server is healthy once the leader has connected to it, and a node once a server has admitted it.
pub(super) async fn probe(config: &Config, machine: &MachineDir) -> Result<(), Absence> {
    let silent = |error: &dyn std::error::Error| Absence::Silent(error.to_string());
    let listening = config.http_listen().map_err(|error| silent(&error))?;
    let address = listening.first().map(|address| format!("https://{address}")).unwrap_or_default();
    let tls = ClientTls {
        ca_cert: machine.ca_file().display().to_string(),
        server_name: format!(
            "{}.{}.nomad",
            if config.server.enabled { "server" } else { "client" },
            config.region
        ),
        ..ClientTls::default()
    };
    let client = ApiClient::new(Connection { address, tls, ..Connection::default() })
        .map_err(|error| silent(&error))?;
    match timeout(PROBE_LIMIT, client.bytes("/v1/agent/health", &[])).await.map_err(|error| silent(&error))? {
        Ok(_) => Ok(()),
        Err(error) => Err(reported(config, &error).unwrap_or_else(|| silent(&error))),
    }
}

fn reported(config: &Config, error: &HttpError) -> Option<Absence> {
    let health: Value = serde_json::from_str(error.body_with_status(500)?).ok()?;
    let role = ["server", "client"].into_iter().find(|role| health[role]["ok"] == false)?;
    let message = health[role]["message"].as_str()?.to_owned();
    // Behind a closed port, a server reports either that it has no leader or that it lags.
    Some(match role {
        "server" => Absence::Server { message, address: config.rpc_advertise(config.ports.rpc).ok()? },
        _ => Absence::Node(message),
    })
}
