//! Speaks to a real Consul in the name of one service of the mesh.

use std::sync::Arc;

use model::AllocId;
use serde_json::Value;

use super::ledger::{Holder, Ledger};
use super::{Api, Consul};

#[derive(Clone)]
pub(crate) struct AsService {
    pub(crate) link: Arc<Consul>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) alloc: AllocId,
    pub(crate) service: String,
}

impl AsService {
    /// Passes on a request of a native task. It never gets the agent's token.
    pub(crate) async fn relay(
        &self,
        api: &Api,
        head: &http::request::Parts,
        token: &str,
        body: Option<&Value>,
    ) -> Result<http::Response<bytes::Bytes>, String> {
        // The dots are those of a workload identity, which Consul does not know.
        let own = (token.is_empty() || token.contains('.')).then(|| self.token().unwrap_or_default());
        let target = head.uri.path_and_query().map_or("/", |target| target.as_str());
        api.client
            .relay(
                head.method.clone(),
                target,
                &api.with_token(own.as_deref().unwrap_or(token)).headers(),
                body,
            )
            .await
    }

    pub(super) fn token(&self) -> Option<String> {
        self.ledger.token(self.alloc, &Holder::Service(self.service.clone()))
    }

    /// With the service's token, or with the agent's if it needs none.
    pub(super) fn api(&self) -> Result<Arc<Api>, String> {
        let api = self.link.api().ok_or("the cluster no longer uses Consul")?;
        match self.token() {
            Some(token) => Ok(api.with_token(&token)),
            None if api.demanded.of_services => Err("the service has not logged in to Consul yet".to_owned()),
            None => Ok(api),
        }
    }
}
