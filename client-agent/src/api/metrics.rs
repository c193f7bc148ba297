//! A client agent's metrics under Nomad's names, measured for a scrape. `docs/reference/metrics.md` lists them.

mod host;
mod node;
mod tasks;

use std::collections::BTreeMap;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use futures::StreamExt;
use model::AllocId;
use parking_lot::Mutex;
use runtime::metrics::{Collector, Metrics, Scrape};
use serde::Deserialize;
use serde_json::Value;
use tokio::runtime::Handle;

use crate::api::http::responder::Responder;
use crate::api::stats;
use crate::api::stats::recent::Recent;
use crate::peers::api_client;

/// How long a scrape waits for the host's disks, and again for the drivers. Prometheus gives up after 10 s.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(4);
/// How long a scrape waits for the servers.
const SERVER_TIMEOUT: Duration = Duration::from_millis(500);
/// Allocations that are measured at a time.
const ALLOCS_AT_ONCE: usize = 8;

/// Collects the metrics of one client agent.
pub(crate) struct ClientMetrics {
    responder: Arc<Responder>,
    api: api_client::ApiAddress,
    runtime: Handle,
    usage: Arc<Recent<BTreeMap<AllocId, Value>>>,
    /// The servers' last answer, which stays while they cannot be reached.
    node_status: Mutex<NodeStatus>,
}

/// The labels of a node that only the servers know.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct NodeStatus {
    status: String,
    scheduling_eligibility: String,
}

impl Collector for ClientMetrics {
    fn collect(&self, scrape: &mut Scrape) {
        let (node, node_status) = (self.responder.node.now(), self.node_status());
        let id = node.id.text();
        let labels = [
            ("node_id", id.as_str()),
            ("datacenter", &node.datacenter),
            ("node_class", if node.node_class.is_empty() { "none" } else { &node.node_class }),
            ("node_pool", &node.node_pool),
            ("node_status", &node_status.status),
            ("node_scheduling_eligibility", &node_status.scheduling_eligibility),
        ];
        node::collect(&node, &self.responder.registry, &scrape.labels(labels), scrape);
        let responder = Arc::clone(&self.responder);
        if scrape.settings().node_usage
            && let Some(stats) =
                self.wait(MEASURE_TIMEOUT, async move { stats::host::host(&responder).await })
        {
            host::collect(&self.responder, &stats, &labels, scrape);
        }
        let usage = scrape.settings().allocation_usage.then(|| self.usage()).flatten();
        tasks::collect(&self.responder, &usage.unwrap_or_default(), scrape);
    }
}

impl ClientMetrics {
    /// Adds the agent to the metrics of this process until the result is dropped.
    pub(crate) fn register(
        responder: &Arc<Responder>,
        api: &api_client::ApiAddress,
        interval: Duration,
    ) -> Arc<Self> {
        let node_status =
            NodeStatus { status: "initializing".into(), scheduling_eligibility: "eligible".into() };
        let collector = Arc::new(ClientMetrics {
            responder: Arc::clone(responder),
            api: api.clone(),
            runtime: Handle::current(),
            usage: Arc::new(Recent::new(interval)),
            node_status: Mutex::new(node_status),
        });
        Metrics::global().register(&collector);
        collector
    }

    fn node_status(&self) -> NodeStatus {
        let (node, token, api) = (self.responder.node.id(), self.responder.access.token(), self.api.clone());
        let answer = self.wait(SERVER_TIMEOUT, async move {
            let answer = api_client::get(&api, &token, &format!("/v1/node/{node}?stale")).await.ok()?;
            serde_json::from_slice(&answer.whole().await.ok()?).ok()
        });
        let mut last = self.node_status.lock();
        if let Some(node_status) = answer.flatten() {
            *last = node_status;
        }
        last.clone()
    }

    fn usage(&self) -> Option<Arc<BTreeMap<AllocId, Value>>> {
        let mut measurements = Vec::new();
        for (id, listing) in self.responder.registry.all() {
            if !listing.update.borrow().client_status.terminal() {
                let responder = Arc::clone(&self.responder);
                measurements
                    .push(async move { (id, stats::alloc::usage(&responder, id, &listing, "").await) });
            }
        }
        let all = futures::stream::iter(measurements).buffer_unordered(ALLOCS_AT_ONCE).collect();
        let recent = Arc::clone(&self.usage);
        self.wait(MEASURE_TIMEOUT, async move { recent.or_measure(all).await })
    }

    /// Runs `work` on the agent's runtime and blocks for the result; `None` on timeout.
    fn wait<T: Send + 'static>(
        &self,
        timeout: Duration,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let (done, result) = mpsc::channel();
        let task = self.runtime.spawn(async move { done.send(work.await).is_ok() });
        result.recv_timeout(timeout).inspect_err(|_| task.abort()).ok()
    }
}
