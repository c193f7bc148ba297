//! Adds, drains and silences nodes, which tests name by the numbers of their agents.

use serde_json::{Value, json};
use tests::fault::process::{self, Signal};

use super::{Site, items};
use crate::setups::seen::text;

const HOUR_NS: i64 = 3_600_000_000_000;

impl Site {
    /// Starts a client agent with further lines in its `client` block, and waits until its node is ready.
    pub(crate) async fn add_node(&mut self, lines: &str) {
        let node = self.cluster.add_client(&format!("{lines}\n")).unwrap();
        self.until_node(node, "readiness", |node| node["Status"] == "ready").await;
    }

    /// Waits until something `holds` for a node's entry in the list of nodes, and returns the entry.
    pub(crate) async fn until_node(&self, node: usize, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let judge = |[nodes]: [Value; 1]| {
            let found = items(nodes).into_iter().find(|entry| entry["Name"] == format!("client{node}"));
            let found = found.unwrap_or_default();
            if !found.is_null() && holds(&found) { Ok(found) } else { Err(found["Status"].clone()) }
        };
        self.cluster.watch(0, &format!("{what} of node {node}"), ["/v1/nodes"], judge).await
    }

    /// Sends a PUT to a route below a node's.
    pub(crate) async fn on_node(&self, node: usize, route: &str, body: Value) {
        let id = text(&self.until_node(node, "the registration", |_| true).await["ID"]);
        self.put(&format!("/v1/node/{id}/{route}"), body).await;
    }

    /// Starts a drain whose deadline no test reaches.
    pub(crate) async fn drain(&self, node: usize) {
        self.on_node(node, "drain", json!({ "DrainSpec": { "Deadline": HOUR_NS } })).await;
    }

    /// Stops an agent's process, which is silent then as if its cable were cut. Its tasks go on.
    pub(crate) fn suspend(&self, node: usize) {
        process::send(self.cluster.pid(node).unwrap(), Signal::Stop).unwrap();
    }

    /// Suspends an agent and waits until the servers miss it.
    pub(crate) async fn silence(&self, node: usize) {
        self.suspend(node);
        self.until_node(node, "the loss", |node| node["Status"] != "ready").await;
    }

    /// Lets a suspended agent go on, and waits until its node is ready.
    pub(crate) async fn resume(&self, node: usize) {
        process::send(self.cluster.pid(node).unwrap(), Signal::Continue).unwrap();
        self.until_node(node, "the return", |node| node["Status"] == "ready").await;
    }
}
