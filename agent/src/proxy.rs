//! Exposes the local client agent to the HTTP layer: its health and statistics and, in a client-only process, the
//! `/v1/client`, `/v1/agent` and `/v1/metrics` routes.

use super::client::servers;
use super::seeds::with_ports;
use super::sockets::Addresses;
use bytes::Bytes;
use client_agent::ClientAgent;
use config::Config;
use futures::StreamExt;
use futures::future::{BoxFuture, FutureExt};
use runtime::metrics::Audience;
use runtime::{Clock, Metrics};
use serde_json::{Value, json};
use server::{LocalAgent, Proxied, Proxy};
use std::sync::{Arc, OnceLock};

const TEXT: &str = "text/plain; charset=utf-8";
const JSON: &str = "application/json";

/// Handle to the local client agent, which starts after the server.
pub(super) struct Local {
    agent: OnceLock<Arc<ClientAgent>>,
    servers: Vec<String>,
    config: Value,
    prometheus: bool,
    public_job_metrics: bool,
    /// `acl.enabled` in this agent's own configuration.
    acls_configured: bool,
}

impl Local {
    pub(super) fn new(config: &Config) -> Local {
        let nowhere = Addresses {
            http: Vec::new(),
            rpc: None,
            serf: None,
            http_advertise: String::new(),
            rpc_advertise: String::new(),
            serf_advertise: String::new(),
        };
        Local {
            agent: OnceLock::new(),
            acls_configured: config.acl.enabled,
            prometheus: config.telemetry.prometheus_metrics,
            public_job_metrics: config.telemetry.public_job_metrics,
            servers: with_ports(&servers(config, &nowhere)),
            config: config.shown(),
        }
    }

    /// Sets the client agent. Later calls have no effect.
    pub(super) fn set_agent(&self, agent: Arc<ClientAgent>) {
        let _already_there = self.agent.set(agent);
    }

    /// False also until a server has said so.
    pub(super) fn servers_have_acls(&self) -> bool {
        self.agent.get().is_some_and(|agent| agent.acls_enabled() == Some(true))
    }

    async fn answer(&self, method: &str, target: &str, body: &[u8]) -> Proxied {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        match path {
            "/v1/agent/health" => self.health(query),
            "/v1/agent/self" => whole(
                200,
                &json!({
                    "config": self.config,
                    "member": { "Name": "", "Addr": null, "Port": 0, "Tags": null, "Status": "none" },
                    "stats": { "client": self.figures() },
                }),
            ),
            _ => match self.agent.get() {
                Some(agent) => proxied(agent.http(method, target, body).await),
                None => whole(500, &json!("the client agent has not started yet")),
            },
        }
    }

    fn health(&self, query: &str) -> Proxied {
        let asked = query.split('&').find_map(|pair| pair.strip_prefix("type="));
        let (ok, answer) = match asked {
            Some("server") => (false, json!({ "server": { "ok": false, "message": "server not enabled" } })),
            _ => {
                let fault = self.fault();
                let (ok, message) = (fault.is_none(), fault.as_deref().unwrap_or("ok"));
                (ok, json!({ "client": { "ok": ok, "message": message } }))
            }
        };
        whole(if ok { 200 } else { 500 }, &answer)
    }

    fn figures(&self) -> Value {
        let figures = self.stats().into_iter().map(|(name, value)| (name, Value::String(value)));
        Value::Object(figures.collect())
    }
}

impl LocalAgent for Local {
    fn fault(&self) -> Option<String> {
        match self.agent.get().filter(|agent| agent.stats().connected) {
            Some(agent) => agent.node().faults.cannot_write().map(str::to_owned),
            None => Some("no session with a server".to_owned()),
        }
    }

    fn node_id(&self) -> Option<model::NodeId> {
        self.agent.get().map(|agent| agent.node_id())
    }

    fn stats(&self) -> Vec<(String, String)> {
        let Some(agent) = self.agent.get() else {
            return Vec::new();
        };
        let stats = agent.stats();
        [
            ("node_id", agent.node_id().text()),
            ("num_allocations", stats.allocs.to_string()),
            ("running_allocations", stats.running.to_string()),
            ("updates_waiting", stats.updates_waiting.to_string()),
            ("connected", stats.connected.to_string()),
            ("services", agent.where_services_go()),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .into()
    }
}

impl Proxy for Local {
    fn own(self: Arc<Self>, method: String, target: String, body: Bytes) -> BoxFuture<'static, Proxied> {
        async move { self.answer(&method, &target, &body).await }.boxed()
    }

    fn metrics(&self, method: &str, query: &str, audience: &Audience) -> Proxied {
        let has = |wanted: &[&str]| query.split('&').any(|pair| wanted.contains(&pair));
        if method != "GET" {
            return typed(405, TEXT, "Invalid method".to_owned());
        }
        if has(&["format=prometheus"]) {
            return match self.prometheus {
                true => typed(200, "text/plain; version=0.0.4", Metrics::global().to_prometheus(audience)),
                false => typed(415, TEXT, "Prometheus is not enabled".to_owned()),
            };
        }
        let page = json!(Metrics::global().to_json(audience, &Clock::system()));
        match has(&["pretty", "pretty=", "pretty=1", "pretty=true"]) {
            true => typed(200, JSON, format!("{page:#}\n")),
            false => whole(200, &page),
        }
    }

    fn has_public_job_metrics(&self) -> bool {
        self.public_job_metrics
    }

    fn open_stream(
        self: Arc<Self>,
        target: String,
        input: tokio::sync::mpsc::Receiver<Bytes>,
    ) -> BoxFuture<'static, Proxied> {
        async move {
            match self.agent.get() {
                Some(agent) => proxied(agent.open_stream(&target, input).await),
                None => whole(500, &json!("the client agent has not started yet")),
            }
        }
        .boxed()
    }

    fn acls_enabled(&self) -> Option<bool> {
        if self.acls_configured { Some(true) } else { self.agent.get()?.acls_enabled() }
    }

    fn has_heard_from_a_server(&self) -> bool {
        self.agent.get().is_some_and(|agent| agent.has_heard_from_a_server())
    }

    fn own_node(&self) -> Option<model::NodeId> {
        self.node_id()
    }

    fn servers(&self) -> Vec<String> {
        let of_session = self.agent.get().and_then(|agent| agent.server()).map(|server| server.to_string());
        let others = self.servers.iter().filter(|server| Some(*server) != of_session.as_ref());
        of_session.iter().chain(others).cloned().collect()
    }

    fn offers_ui(&self) -> bool {
        self.config["UI"]["Enabled"] == true
    }
}

fn proxied(answer: client_agent::HttpAnswer) -> Proxied {
    Proxied { status: answer.status, content_type: answer.content_type, body: answer.body.map(Ok).boxed() }
}

fn whole(status: u16, value: &Value) -> Proxied {
    typed(status, JSON, value.to_string())
}

fn typed(status: u16, content_type: &str, body: String) -> Proxied {
    let body = Bytes::from(body);
    Proxied { status, content_type: content_type.to_owned(), body: futures::stream::iter([Ok(body)]).boxed() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn health_reports_the_requested_role() {
        let local = Local::new(&Config::dev());
        let client = local.answer("GET", "/v1/agent/health?type=client", b"").await;
        assert_eq!(client.status, 500);
        let body: Vec<_> = client.body.collect().await;
        assert_eq!(
            body[0].as_ref().unwrap(),
            r#"{"client":{"message":"no session with a server","ok":false}}"#
        );
        let server = local.answer("GET", "/v1/agent/health?type=server", b"").await;
        assert_eq!(server.status, 500);
    }

    #[tokio::test]
    async fn metrics_are_those_of_this_process() {
        Metrics::global().gauge("nomad.own", &[]).set(7.0);
        let (on, off) = (Local::new(&Config::dev()), Local::new(&Config::default()));
        for (local, method, query, status, part) in [
            (&on, "GET", "format=prometheus", 200, "nomad_own 7"),
            (&off, "GET", "format=prometheus", 415, "not enabled"),
            (&off, "GET", "", 200, r#""Name":"nomad.own""#),
            (&off, "PUT", "", 405, "Invalid method"),
        ] {
            let mut answer = local.metrics(method, query, &Audience::Unlimited);
            let body = answer.body.next().await.unwrap().unwrap();
            assert!(answer.status == status && String::from_utf8_lossy(&body).contains(part), "{body:?}");
        }
    }
}
