//! The node's link to a real Consul agent, if the servers' configuration asks for one. See `docs/internals/discovery.md`.

pub(crate) mod beside;
mod entry;
mod environment;
pub(crate) mod ledger;
pub(crate) mod login;
pub(crate) mod mesh;
pub(crate) mod mesh_queries;
#[cfg(test)]
pub(crate) mod observed;
pub(crate) mod read;
pub(crate) mod registrations;
pub(crate) mod servers;
pub(crate) mod service_logins;
pub(crate) mod sync;

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use config::{Beside, Consul as Settings};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use proto::v1::Welcome;
use serde_json::Value;
use tokio::sync::watch;

use crate::peers::json_client::{Failure, JsonClient, JsonResponse, REQUEST_TIMEOUT};

/// The link, as one party uses it.
pub(crate) struct Consul {
    settings: Arc<Settings>,
    /// Set while services go to Consul. It has the agent's token, so requests go through [`Consul::api`].
    pub(crate) link: watch::Sender<Option<Arc<Api>>>,
    /// What answers at Consul's usual address. `None` if the agent does not look.
    pub(crate) beside: Option<watch::Receiver<Beside>>,
    /// True once a server has said whether there is a link.
    is_decided: watch::Sender<bool>,
    bearer: Bearer,
    pub(crate) mesh_queries: Arc<mesh_queries::MeshQueries>,
}

/// Whose token the requests carry.
pub(crate) enum Bearer {
    Agent,
    Anonymous,
    /// The current token of one that has logged in.
    LoggedIn(Arc<ledger::Ledger>, model::AllocId, ledger::Holder),
    /// A task that does not log in. If the servers make tasks do so, leaving that out must not win it more rights.
    AgentUnlessTasksLogIn,
}

impl Bearer {
    fn is_agent(&self, api: &Api) -> bool {
        match self {
            Bearer::Agent => true,
            Bearer::AgentUnlessTasksLogIn => !api.demanded.of_tasks,
            Bearer::Anonymous | Bearer::LoggedIn(..) => false,
        }
    }
}

impl Consul {
    /// The error says which setting cannot be used.
    pub(crate) fn new(settings: Settings) -> Result<Self, String> {
        if !settings.address.is_empty() {
            Api::new(settings.url(), &settings).map_err(|why| format!("consul: {why}"))?;
        }
        let (link, is_decided) = (watch::Sender::new(None), watch::Sender::new(false));
        Ok(Consul {
            settings: Arc::new(settings),
            link,
            beside: None,
            is_decided,
            bearer: Bearer::Agent,
            mesh_queries: Arc::default(),
        })
    }

    /// The same link for another party.
    pub(crate) fn used_by(&self, bearer: Bearer) -> Arc<Self> {
        let (link, is_decided) = (self.link.clone(), self.is_decided.clone());
        Arc::new(Consul {
            settings: Arc::clone(&self.settings),
            link,
            beside: None,
            is_decided,
            bearer,
            mesh_queries: Arc::clone(&self.mesh_queries),
        })
    }

    /// Follows a server's configuration. The agent's own address wins over the server's.
    pub(crate) fn decide(&self, server: &Welcome) {
        let own = Some(self.settings.url()).filter(|own| !own.is_empty());
        // Whether a Consul answers here now makes no difference, or its outage would switch the node back.
        let own = own.or_else(|| server.consul_is_found.then(|| self.settings.url_or_usual()));
        let is_drover = self.beside.as_ref().is_some_and(|beside| *beside.borrow() == Beside::Drover);
        if server.consul_is_found && is_drover {
            tracing::warn!("the cluster uses Consul, but an agent's consul_port has its address here");
            self.link.send_if_modified(|link| link.take().is_some());
        } else if server.consul_url.is_empty() {
            if own.is_some() {
                tracing::warn!(
                    "consul.address is set here but not on the servers, so no service goes to Consul"
                );
            }
            self.link.send_if_modified(|link| link.take().is_some());
        } else {
            let url = own.unwrap_or_else(|| server.consul_url.clone());
            let logins = Logins { of_services: server.services_log_in, of_tasks: server.tasks_log_in };
            if self.api().is_none_or(|api| api.url != url || api.demanded != logins) {
                match Api::new(url, &self.settings) {
                    Ok(api) => drop(self.link.send_replace(Some(Arc::new(Api { demanded: logins, ..api })))),
                    Err(error) => tracing::error!(error, "cannot use the servers' consul.address"),
                }
            }
        }
        self.is_decided.send_replace(true);
    }

    /// The URL of the Consul in use.
    pub(crate) fn url(&self) -> Option<String> {
        self.api().map(|api| api.url.clone())
    }

    pub(crate) fn api(&self) -> Option<Arc<Api>> {
        let api = self.link.borrow().clone()?;
        Some(match &self.bearer {
            Bearer::LoggedIn(ledger, alloc, holder) => {
                api.with_token(&ledger.token(*alloc, holder).unwrap_or_default())
            }
            bearer if bearer.is_agent(&api) => api,
            _ => api.with_token(""),
        })
    }

    /// True if this party's requests carry the agent's token.
    pub(crate) fn lends_token(&self) -> bool {
        self.link.borrow().as_ref().is_some_and(|api| self.bearer.is_agent(api))
    }

    /// Like [`Consul::api`], but waits for a server's word if this agent has had none.
    pub(crate) async fn decided(&self) -> Option<Arc<Api>> {
        // The sender lives as long as `self`.
        let _ = self.is_decided.subscribe().wait_for(|is_decided| *is_decided).await;
        self.api()
    }
}

/// The kinds of workloads for which the servers' configuration has an identity.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Logins {
    of_services: bool,
    of_tasks: bool,
}

/// The HTTP API of a Consul agent.
#[derive(Clone)]
pub(crate) struct Api {
    url: String,
    client: JsonClient,
    token: String,
    /// The header `Authorization`; empty for none.
    authorization: String,
    /// `consul.timeout`.
    timeout: Option<Duration>,
    /// Those of services and of tasks.
    auth_methods: [String; 2],
    demanded: Logins,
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
        let (token, auth_methods) = (or(&settings.token, "CONSUL_HTTP_TOKEN"), settings.auth_methods());
        Ok(Api { url, client, token, authorization, timeout, auth_methods, demanded: Logins::default() })
    }

    fn with_token(&self, token: &str) -> Arc<Self> {
        Arc::new(Api { token: token.to_owned(), ..self.clone() })
    }

    pub(crate) fn has_tls(&self) -> bool {
        self.client.has_tls()
    }

    /// Reads a path below `agent/`.
    pub(crate) async fn ask_agent(&self, path: &str) -> Result<Value, Failure> {
        let answer = self.send(&format!("agent/{path}"), None, REQUEST_TIMEOUT).await?;
        if answer.headers.contains_key("x-nomad-index") {
            let message = format!("{} is a Drover agent's consul_port, not Consul", self.url);
            return Err(Failure { message, refused: true });
        }
        Ok(answer.body)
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
        self.client.send(path, &self.headers(), body, limit).await
    }

    async fn post(&self, path: &str, body: &Value) -> Result<JsonResponse, Failure> {
        self.client.post(path, &self.headers(), body, self.timeout.unwrap_or(REQUEST_TIMEOUT)).await
    }

    fn headers(&self) -> [(&str, &str); 2] {
        [("x-consul-token", &self.token), ("authorization", &self.authorization)]
    }
}

/// A job's text as one segment of a path, so that it cannot lead the agent's token to another route.
fn segment(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(text, ESCAPED).to_string()
}
