//! The node's link to Vault. See `docs/internals/discovery.md`.

pub(crate) mod held;
pub(crate) mod secret;

use std::sync::Arc;
use std::time::Duration;

use config::Vault as Settings;
use runtime::Backoff;
use serde_json::{Value, json};
use tokio::sync::watch;
use transport::ClientTls;

use crate::peers::json_client::{Failure, JsonClient, REQUEST_TIMEOUT};

pub(crate) struct Vault {
    client: JsonClient,
    settings: Settings,
}

impl Vault {
    /// `None` unless Vault is enabled. The error says which setting cannot be used.
    pub(crate) fn new(settings: &Settings) -> Result<Option<Arc<Self>>, String> {
        if !settings.enabled {
            return Ok(None);
        }
        let tls = ClientTls {
            ca_cert: settings.ca_file.clone(),
            ca_path: settings.ca_path.clone(),
            client_cert: settings.cert_file.clone(),
            client_key: settings.key_file.clone(),
            server_name: settings.tls_server_name.clone(),
            skip_verify: settings.tls_skip_verify,
        };
        let client = JsonClient::new(&settings.address, tls);
        Ok(Some(Arc::new(Vault {
            client: client.map_err(|why| format!("vault: {why}"))?,
            settings: settings.clone(),
        })))
    }

    /// Asks until Vault answers, then returns the node's attributes, on which jobs with a `vault` block depend.
    pub(crate) async fn fingerprint(&self) -> Vec<(String, String)> {
        let mut backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));
        let status = loop {
            match self.client.send("sys/seal-status", &[], None, REQUEST_TIMEOUT).await {
                Ok(answer) if answer.body["version"].is_string() => break answer.body,
                Ok(_) => {
                    tracing::warn!(address = self.settings.address, "vault.address does not lead to a Vault")
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot reach Vault; jobs that need it are not placed here yet")
                }
            }
            tokio::time::sleep(backoff.next_delay()).await;
        };
        let attribute =
            |name: &str| (format!("vault.{name}"), status[name].as_str().unwrap_or_default().to_owned());
        let accessible = ("vault.accessible".to_owned(), "true".to_owned());
        ["version", "cluster_id", "cluster_name"].map(attribute).into_iter().chain([accessible]).collect()
    }

    /// The Vault namespace of a task; empty for none.
    pub(crate) fn namespace(&self, block: &model::job::Vault) -> String {
        block
            .namespace
            .as_ref()
            .filter(|namespace| !namespace.is_empty())
            .unwrap_or(&self.settings.namespace)
            .clone()
    }
}

/// The result of a login.
pub(crate) struct Grant {
    pub(crate) token: String,
    /// Zero for a token that does not expire.
    pub(crate) lease: Duration,
    pub(crate) renewable: bool,
}

/// Vault as one task uses it.
#[derive(Clone)]
pub(crate) struct Access {
    vault: Arc<Vault>,
    namespace: String,
    token: watch::Receiver<String>,
}

impl Access {
    /// Access for a task with this `vault` block, whose current token is in `token`.
    pub(crate) fn new(vault: Arc<Vault>, block: &model::job::Vault, token: watch::Receiver<String>) -> Self {
        Access { namespace: vault.namespace(block), vault, token }
    }

    /// Trades a signed identity for a token. An empty role means the agent's default.
    pub(crate) async fn log_in(&self, identity: &str, role: &str) -> Result<Grant, Failure> {
        let settings = &self.vault.settings;
        let role = if role.is_empty() { &settings.create_from_role } else { role };
        let path = format!("auth/{}/login", settings.jwt_auth_backend_path.trim_matches('/'));
        let answer = self.call_as("", &path, Some(&json!({"jwt": identity, "role": role}))).await?;
        let token = answer["auth"]["client_token"].as_str().map(str::to_owned);
        let token =
            token.ok_or_else(|| Failure { message: format!("{path} gave no token"), refused: false })?;
        // The right to renew a token comes from a policy, which a role may leave out.
        let renewable = answer["auth"]["renewable"] == true
            && !self.renew_token(&token).await.is_err_and(|why| why.refused);
        Ok(Grant { token, lease: lease(&answer["auth"]), renewable })
    }

    /// Renews a token with itself, and returns its new lease.
    pub(crate) async fn renew_token(&self, token: &str) -> Result<Duration, Failure> {
        Ok(lease(&self.call_as(token, "auth/token/renew-self", Some(&json!({}))).await?["auth"]))
    }

    /// Reads a path with the task's token, or writes `body` to it.
    pub(crate) async fn call(&self, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        let token = self.token.borrow().clone();
        self.call_as(&token, path, body).await
    }

    async fn call_as(&self, token: &str, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        let headers =
            [("x-vault-token", token), ("x-vault-namespace", &self.namespace), ("x-vault-request", "true")];
        Ok(self.vault.client.send(path, &headers, body, REQUEST_TIMEOUT).await?.body)
    }
}

/// The lease in an answer; zero without one.
pub(crate) fn lease(answer: &Value) -> Duration {
    Duration::from_secs(answer["lease_duration"].as_u64().unwrap_or(0).min(u32::MAX.into()))
}
