//! Logs why this server knows no leader: which configured servers are unreachable, or that it has none to ask.
//!
//! The server retries discovery silently. These log lines show an operator which address may be mistyped.

use config::Config;
use runtime::Backoff;
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// Initial interval between probes. It grows, because a missing server usually has just not started yet.
const FIRST: Duration = Duration::from_secs(4);
const LONGEST: Duration = Duration::from_secs(60);
/// Timeout of one connection attempt.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Default port for addresses without one.
const PORT: u16 = client_agent::DEFAULT_SERVER_PORT;

/// Probes the seeds until a leader is known or `cancel` fires.
pub(super) async fn watch(config: Config, server: Arc<server::App>, cancel: CancellationToken) {
    let join = config.server.join();
    let (seeds, has_entries) = (join.addresses(), join.entries().next().is_some());
    let looking = async {
        let mut backoff = Backoff::new(FIRST, LONGEST);
        loop {
            // Half of the pause is fixed, so that a normal startup logs nothing.
            let pause = backoff.ceiling() / 2 + backoff.next_delay() / 2;
            tokio::time::sleep(pause).await;
            if server.knows_leader() {
                return;
            }
            let (known, expected) = (server.known_servers(), config.server.bootstrap_expect);
            if !seeds.is_empty() {
                log_unreachable(&seeds).await;
            } else if has_entries {
                tracing::warn!(known, expected, "no leader yet; looking for more servers with retry_join");
            } else if config.server_joins_through_consul() {
                tracing::warn!(known, expected, "no leader yet; looking for more servers in Consul");
            } else if expected != 1 && known <= 1 {
                tracing::warn!(
                    expected,
                    "no leader yet, and this server has no way to find its peers: name them in \
                     server.server_join.retry_join, give all servers a consul block, or run `drover server join`"
                );
            }
        }
    };
    tokio::select! {
        () = cancel.cancelled() => {}
        () = looking => {}
    }
}

async fn log_unreachable(seeds: &[String]) {
    let mut failed = Vec::new();
    for seed in seeds {
        if let Err(reason) = reach(seed).await {
            failed.push(format!("{seed}: {reason}"));
        }
    }
    if failed.is_empty() {
        tracing::warn!("no leader yet, though every configured server can be reached");
    } else {
        tracing::warn!(unreachable = failed.join("; "), "no leader yet, and these servers cannot be reached");
    }
}

async fn reach(seed: &str) -> Result<(), String> {
    let target = transport::with_port(seed, PORT);
    match tokio::time::timeout(TIMEOUT, transport::dial(&target)).await {
        Ok(Ok(_stream)) => Ok(()),
        Ok(Err(error)) => Err(error.to_string()),
        Err(_elapsed) => Err(format!("no answer within {TIMEOUT:?}")),
    }
}

/// `host:port` of each server that has an address. An entry that asks for addresses may hold a secret.
pub(super) fn with_ports(entries: &[String]) -> Vec<String> {
    let addresses = entries.iter().filter(|entry| !cloud::LookUp::is_one(entry));
    addresses.map(|address| transport::with_port(address, PORT)).collect()
}

/// Gives the server of the agent's session, which may be the only one with a known address, and then the other entries.
pub(super) fn with_that_of_session(
    entries: &[String],
    agent: Arc<client_agent::ClientAgent>,
) -> Box<dyn Fn() -> Vec<String> + Send + Sync> {
    let named = with_ports(entries);
    Box::new(move || {
        let of_session = agent.server().map(|server| server.to_string());
        let others = named.iter().filter(|server| Some(*server) != of_session.as_ref());
        of_session.iter().chain(others).cloned().collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_unreachable_address_is_reported() {
        let taken = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = taken.local_addr().unwrap().to_string();
        assert_eq!(reach(&address).await, Ok(()));
        drop(taken);
        assert!(reach(&address).await.unwrap_err().contains("refused"));
    }
}
