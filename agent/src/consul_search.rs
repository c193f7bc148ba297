//! Looks for a Consul beside this agent, for its server and its client agent, which decide what follows from it.

use std::sync::Arc;
use std::time::Duration;

use config::{Beside, Config};
use tokio::sync::watch;

/// While the agent is young, its Consul may be about to start, and its cluster may be about to get the first job.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

pub(super) struct ConsulSearch {
    config: Config,
    beside: watch::Sender<Beside>,
}

impl ConsulSearch {
    /// Looks once, so that a Consul that already runs is known before the first job. `None` if the agent does not look.
    pub(super) async fn begin(config: &Config) -> Option<ConsulSearch> {
        let config = config.looks_for_consul().then(|| config.clone())?;
        Some(ConsulSearch { beside: watch::Sender::new(look(&config).await), config })
    }

    pub(super) fn results(&self) -> watch::Receiver<Beside> {
        self.beside.subscribe()
    }

    /// Runs until it is dropped.
    pub(super) async fn run(self, server: Option<Arc<server::App>>) {
        let (mut pause, mut has_warned) = (FIRST_PAUSE, false);
        loop {
            tokio::time::sleep(pause).await;
            pause = LONGEST_PAUSE.min(pause + pause / 20);
            let found = look(&self.config).await;
            self.beside.send_if_modified(|before| std::mem::replace(before, found.clone()) != found);
            // A server without a leader may not have read its log yet.
            let has_news = |server: &&Arc<server::App>| {
                server.knows_leader() && server.services().unused_consul().is_some()
            };
            if let Some(server) = server.as_ref().filter(|_| !has_warned).filter(has_news) {
                tracing::warn!("services go to {}", server.services().where_services_go());
                has_warned = true;
            }
        }
    }
}

async fn look(config: &Config) -> Beside {
    let url = config.consul.url_or_usual();
    let is_own_port =
        || url::Url::parse(&url).is_ok_and(|url| url.port() == Some(config.discovery.consul_port));
    match client_agent::look_for_consul(&url, &config.consul).await {
        // The client agent is about to open it.
        Beside::Nothing if config.client.enabled && is_own_port() => Beside::Drover,
        found => found,
    }
}
