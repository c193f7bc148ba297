//! The node's link to a real Consul agent, if the servers' configuration asks for one. See `docs/internals/discovery.md`.

pub(crate) mod beside;
mod entry;
mod environment;
#[cfg(test)]
pub(crate) mod observed;
pub(crate) mod read;
pub(crate) mod servers;
pub(crate) mod sync;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use config::{Beside, Consul as Settings};
use model::AllocId;
use parking_lot::{Mutex, MutexGuard};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use tokio::sync::{Notify, watch};

use crate::peers::json_client::{Failure, JsonClient, JsonResponse};
use crate::peers::services::ActiveServices;

#[derive(Default)]
pub(crate) struct Consul {
    settings: Settings,
    /// Set while services go to Consul.
    pub(crate) link: watch::Sender<Option<Arc<Api>>>,
    /// What answers at Consul's usual address. `None` if the agent does not look.
    pub(crate) beside: Option<watch::Receiver<Beside>>,
    wanted: Mutex<BTreeMap<AllocId, Arc<Wanted>>>,
    changed: Notify,
}

/// Receives what Consul says about an allocation's checks.
pub(crate) trait CheckResults: Send + Sync {
    /// Records whether a deployment still has to wait for Consul's result of a check.
    fn await_consul(&self, id: &str, awaits: bool);
}

/// One allocation's services, and where Consul's results of their checks go.
struct Wanted {
    services: ActiveServices,
    results: Arc<dyn CheckResults>,
}

impl Consul {
    /// The error says which setting cannot be used.
    pub(crate) fn new(settings: Settings) -> Result<Self, String> {
        if !settings.address.is_empty() {
            Api::new(settings.url(), &settings).map_err(|why| format!("consul: {why}"))?;
        }
        Ok(Consul { settings, ..Consul::default() })
    }

    /// Follows a server's configuration. `of_server` is the URL of its Consul, or empty; the agent's own address wins.
    pub(crate) fn decide(&self, of_server: &str) {
        let own = Some(self.settings.url()).filter(|own| !own.is_empty());
        if of_server.is_empty() {
            if own.is_some() {
                tracing::warn!(
                    "consul.address is set here but not on the servers, so no service goes to Consul"
                );
            }
            self.link.send_if_modified(|link| link.take().is_some());
            return;
        }
        let url = own.unwrap_or_else(|| of_server.to_owned());
        if self.api().is_none_or(|api| api.url != url) {
            match Api::new(url, &self.settings) {
                Ok(api) => drop(self.link.send_replace(Some(Arc::new(api)))),
                Err(error) => tracing::error!(error, "cannot use the servers' consul.address"),
            }
        }
    }

    /// Follows a cluster that has taken a Consul by itself. Whether one answers here now makes no difference.
    pub(crate) fn use_the_one_beside(&self) {
        if self.beside.as_ref().is_some_and(|beside| *beside.borrow() == Beside::Drover) {
            tracing::warn!("the cluster uses Consul, but an agent's consul_port has its address here");
            return self.decide("");
        }
        self.decide(&self.settings.url_or_usual());
    }

    /// The URL of the Consul in use.
    pub(crate) fn url(&self) -> Option<String> {
        self.api().map(|api| api.url.clone())
    }

    pub(crate) fn api(&self) -> Option<Arc<Api>> {
        self.link.borrow().clone()
    }

    /// Replaces the services of an allocation.
    pub(crate) fn set(&self, alloc: AllocId, services: ActiveServices, results: Arc<dyn CheckResults>) {
        let mut wanted = self.wanted();
        if wanted.get(&alloc).map_or(services.for_consul.is_empty(), |known| known.services == services) {
            return;
        }
        let fresh = Wanted { services, results };
        if self.api().is_some() {
            fresh
                .checks()
                .filter(|check| check.unprobed)
                .for_each(|check| fresh.results.await_consul(&check.id, true));
        }
        match fresh.services.for_consul.is_empty() {
            true => wanted.remove(&alloc),
            false => wanted.insert(alloc, Arc::new(fresh)),
        };
        self.changed.notify_one();
    }

    fn wanted(&self) -> MutexGuard<'_, BTreeMap<AllocId, Arc<Wanted>>> {
        self.wanted.lock()
    }
}

/// The HTTP API of a Consul agent.
pub(crate) struct Api {
    url: String,
    client: JsonClient,
    token: String,
    /// The header `Authorization`; empty for none.
    authorization: String,
    /// `consul.timeout`.
    timeout: Option<Duration>,
}

impl Api {
    fn new(url: String, settings: &Settings) -> Result<Self, String> {
        let (reached_at, tls) = environment::connection(&url, settings, |name| std::env::var(name).ok());
        let client = JsonClient::new(&reached_at, tls)?;
        let or = |configured: &str, name| {
            if configured.is_empty() {
                std::env::var(name).unwrap_or_default()
            } else {
                configured.to_owned()
            }
        };
        let authorization = match or(&settings.auth, "CONSUL_HTTP_AUTH") {
            none if none.is_empty() => none,
            both if both.contains(':') => format!("Basic {}", STANDARD.encode(both)),
            user => format!("Basic {}", STANDARD.encode(user + ":")),
        };
        let timeout = settings.timeout.filter(|set| !set.is_zero());
        Ok(Api { url, client, token: or(&settings.token, "CONSUL_HTTP_TOKEN"), authorization, timeout })
    }

    /// Sends a request that does not block. `usual` is its time limit unless the operator has set one.
    async fn send(&self, path: &str, body: Option<&Value>, usual: Duration) -> Result<JsonResponse, Failure> {
        self.send_within(path, body, self.timeout.unwrap_or(usual)).await
    }

    async fn send_within(
        &self,
        path: &str,
        body: Option<&Value>,
        limit: Duration,
    ) -> Result<JsonResponse, Failure> {
        let headers = [("x-consul-token", self.token.as_str()), ("authorization", &self.authorization)];
        self.client.send(path, &headers, body, limit).await
    }
}

/// A job's text as one segment of a path, so that it cannot lead the agent's token to another route.
fn segment(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(text, ESCAPED).to_string()
}
