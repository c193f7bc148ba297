//! Decides whether the nodes send their services to a Consul. See `docs/internals/discovery.md`.
//!
//! Any task could open Consul's port. So a cluster takes a Consul that no configuration names only before its first job,
//! and stores that it has.

use std::sync::Arc;
use std::time::Duration;

use config::Beside;
use model::NodeStatus;
use model::node::CONSUL_FOUND_ATTRIBUTE;
use state::{Command, Operation, Table};
use tokio::sync::watch;

use crate::{App, Services};

/// How often the leader and the sessions look, in a cluster that has had no job.
const EVERY: Duration = Duration::from_secs(1);

/// What a server knows of a Consul that its configuration does not name.
#[derive(Debug, Clone, Default)]
pub struct ConsulSearch {
    /// What answers at Consul's usual address. `None` if this server does not look.
    pub beside: Option<watch::Receiver<Beside>>,
    /// An earlier release has made this server's data, so its cluster takes no Consul by itself.
    pub is_upgraded: bool,
}

impl Services<'_> {
    /// True if the cluster has taken a Consul that this server's configuration does not name.
    pub fn uses_found_consul(self) -> bool {
        self.app.options.consul_search.beside.is_some() && self.app.state().has_taken_consul()
    }

    /// Waits until [`Services::uses_found_consul`] is no longer `before`.
    pub async fn found_consul_changes(self, before: bool) {
        while self.may_take_consul() {
            tokio::time::sleep(EVERY).await;
        }
        if self.uses_found_consul() == before {
            std::future::pending().await
        }
    }

    /// Where the services of the provider `consul` go, in words.
    pub fn where_services_go(self) -> String {
        match self.app.options.consul.url().as_str() {
            "" if self.uses_found_consul() => "the Consul beside each node".to_owned(),
            "" => model::node::services_go_to(None, self.unused_consul().as_deref()),
            url => model::node::services_go_to(Some(url), None),
        }
    }

    /// The URL of a Consul beside this server that the cluster can no longer take by itself.
    pub fn unused_consul(self) -> Option<String> {
        // In this order, a Consul that is taken between the two questions counts as used.
        if self.may_take_consul() || self.uses_found_consul() {
            return None;
        }
        self.consul_beside()
    }

    /// Takes a Consul that this server or a node has found, unless that is too late. Only the leader can.
    pub(crate) async fn take_found_consul(self) {
        if !self.may_take_consul() {
            return;
        }
        let of_a_node = || {
            let state = self.app.state();
            let mut ready = state.nodes().filter(|node| node.status == NodeStatus::Ready);
            ready.find_map(|node| node.attributes.get(CONSUL_FOUND_ATTRIBUTE).map(ToString::to_string))
        };
        let Some(url) = self.consul_beside().or_else(of_a_node) else { return };
        match self.app.propose_despite_backlog(Command::Operate { operation: Operation::TakeConsul }).await {
            Ok(_) if self.uses_found_consul() => {
                tracing::info!(url, "found a Consul; each node now sends its services to the one beside it");
            }
            // A job came first.
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "cannot take the Consul that was found"),
        }
    }

    fn may_take_consul(self) -> bool {
        let ConsulSearch { beside, is_upgraded } = &self.app.options.consul_search;
        let is_open = |state: &state::State| state.table_index(Table::Jobs) == 0 && !state.has_taken_consul();
        beside.is_some() && !is_upgraded && is_open(&self.app.state())
    }

    fn consul_beside(self) -> Option<String> {
        self.app.options.consul_search.beside.as_ref()?.borrow().url().map(str::to_owned)
    }
}

/// The leader's task. It runs until the cluster has taken a Consul or has a job, and then prepares the mesh for leaving.
pub(crate) async fn look(app: Arc<App>) {
    while app.services().may_take_consul() {
        app.services().take_found_consul().await;
        tokio::time::sleep(EVERY).await;
    }
    app.mesh().warn_of_idle_intentions();
    while app.mesh().is_consuls() && app.mesh().close().await.is_err() {
        tokio::time::sleep(EVERY).await;
    }
}
