//! A client-only agent knows no tokens, so it asks a server who a caller is.

use std::sync::Arc;
use std::time::Duration;

use proto::v1::{Header, HttpRequest};
use state::State;
use transport::Lane;

use super::{ProxyState, guarded};
use crate::HttpOptions;
use crate::http::pipeline::entry::Receiver;
use app::access::Requester;
use app::requests::message::Request;

/// How long each server has to answer.
const TIMEOUT: Duration = Duration::from_secs(2);

impl Receiver for ProxyState {
    fn options(&self) -> &HttpOptions {
        &self.options
    }

    fn replicated_state(&self) -> Option<Arc<State>> {
        None
    }

    async fn identify(&self, request: &Request) -> Requester {
        if !guarded::acls_enabled(self).await {
            return Requester::default();
        }
        if request.secret().is_empty() {
            return Requester::anonymous();
        }
        let token = Header { name: "x-nomad-token".into(), value: request.secret().to_owned().into() };
        let question = HttpRequest { method: "GET".into(), headers: vec![token], ..HttpRequest::default() };
        for server in self.proxy.servers() {
            if let Ok(mut client) = self.peers.client(&server, Lane::Requests)
                && let Ok(Ok(answer)) = tokio::time::timeout(TIMEOUT, client.identify(question.clone())).await
                && let Ok(requester) = serde_json::from_slice(&answer.into_inner().body)
            {
                return requester;
            }
        }
        Requester::unknown("no server could be asked")
    }
}
