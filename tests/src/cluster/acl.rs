//! Turns ACLs on in a running cluster.

use std::fs;

use reqwest::header::HeaderMap;
use serde_json::json;

use super::{Cluster, REQUEST_TIMEOUT};
use crate::eventually::eventually;

impl Cluster {
    /// Restarts an agent with one more line in its configuration, which overrides earlier ones.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub async fn restart_with(&mut self, number: usize, line: &str) -> anyhow::Result<()> {
        self.stop(number).await?;
        let path = self.config(&self.agents[number].name);
        fs::write(&path, format!("{}{line}\n", fs::read_to_string(&path)?))?;
        self.spawn(number)
    }

    /// Creates a management token, which this cluster's own requests carry from now on. Returns its secret.
    ///
    /// # Errors
    /// If no HTTP client can be built.
    pub async fn bootstrap_acls(&mut self) -> anyhow::Result<String> {
        let secret = runtime::Mint::random().id();
        let mut headers = HeaderMap::new();
        headers.insert("x-nomad-token", secret.parse()?);
        self.http = reqwest::Client::builder().timeout(REQUEST_TIMEOUT).default_headers(headers).build()?;
        eventually("the bootstrap", async || {
            // An attempt that failed during an election may still have been applied.
            let attempt = self.put(0, "/v1/acl/bootstrap", &json!({ "BootstrapSecret": secret })).await;
            self.get(0, "/v1/acl/tokens").await.map_err(|_| attempt)
        })
        .await;
        Ok(secret)
    }
}
