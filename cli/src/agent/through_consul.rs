//! Keeps a server registered in Consul, and introduces it to the servers that Consul lists while it knows no leader.

use std::sync::Arc;
use std::time::Duration;

use client_agent::ServerDirectory;
use config::Config;
use runtime::Backoff;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// Consul's agent forgets its entries if it loses its data, so the server looks for its own at this interval.
const REPAIR_INTERVAL: Duration = Duration::from_secs(10);
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// A stop does not wait longer for a Consul that is away.
const DEREGISTER_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct ThroughConsul {
    directory: ServerDirectory,
    registers: bool,
    joins: bool,
}

impl ThroughConsul {
    /// `None` if this agent is no server, or neither registers nor looks.
    pub(super) fn of(config: &Config) -> Result<Option<Self>, String> {
        let (registers, joins) = (config.server_registers_in_consul(), config.server_joins_through_consul());
        let link = |directory| ThroughConsul { directory, registers, joins };
        (registers || joins)
            .then(|| ServerDirectory::new(&config.consul, &config.region).map(link))
            .transpose()
    }

    /// `own` is the RPC address that the server advertises.
    pub(super) async fn run(self, own: String, server: Arc<server::App>, cancel: CancellationToken) {
        cancel.run_until_cancelled(self.watch(&own, &server)).await;
        if self.registers {
            // An entry that stays fails its check, and Consul removes it later.
            let _ = tokio::time::timeout(DEREGISTER_TIMEOUT, self.directory.deregister(&own)).await;
        }
    }

    async fn watch(&self, own: &str, server: &server::App) {
        let (mut backoff, mut last_error) = (Backoff::new(FIRST_PAUSE, REPAIR_INTERVAL), None);
        loop {
            let looks = self.joins && !server.knows_leader();
            let registered = if self.registers { self.directory.register(own).await } else { Ok(()) };
            let joined = if looks { self.join(own, server).await } else { Ok(()) };
            let error = registered.and(joined).err();
            if let Some(error) = error.as_ref().filter(|_| error != last_error) {
                tracing::warn!(error, "servers cannot find each other through Consul; retrying");
            }
            sleep(if looks || error.is_some() { backoff.next_delay() } else { REPAIR_INTERVAL }).await;
            last_error = error;
        }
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
