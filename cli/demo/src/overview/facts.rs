//! Puts into sentences what the user's experiments change.

use model::ClientStatus;

use super::Overview;
use crate::cluster::SERVERS;
use crate::jobs::SERVICE;
use std::collections::{BTreeMap, BTreeSet};

impl Overview {
    /// One sentence for each subject. A subject is missing if no server has said anything of it in time.
    pub(crate) fn facts(&self) -> BTreeMap<String, String> {
        let mut facts = BTreeMap::new();
        let servers = self.servers.iter().map(|server| (&server.name, &server.pid));
        for (name, _) in servers.chain(&self.clients).filter(|(_, pid)| pid.is_none()) {
            facts.insert(format!("agent {name}"), format!("{name} has stopped."));
        }
        for server in self.servers.iter().filter(|server| server.pid.is_none() && server.answers) {
            facts.insert(format!("agent {}", server.name), format!("{} runs again.", server.name));
        }
        if self.servers.iter().filter(|server| server.pid.is_some() || server.answers).count() <= SERVERS / 2
        {
            facts.insert("leader".to_owned(), "Too few servers are left to elect a leader.".to_owned());
        } else if let Some(leader) = self.leader() {
            facts.insert("leader".to_owned(), format!("{leader} leads."));
        }
        for node in &self.nodes {
            facts
                .insert(format!("node {}", node.name), format!("The node {} is {}.", node.name, node.status));
        }
        let running = self
            .allocs
            .iter()
            .filter(|alloc| alloc.job_id == SERVICE && alloc.client_status == ClientStatus::Running);
        let nodes: Vec<&str> = running.map(|alloc| alloc.node_name.as_str()).collect();
        if !nodes.is_empty() {
            let count = nodes.len();
            let places = Vec::from_iter(BTreeSet::from_iter(nodes)).join(" and ");
            facts.insert("service".to_owned(), format!("{SERVICE} has {count} running, on {places}."));
        } else if self.allocs.iter().any(|alloc| alloc.job_id == SERVICE) {
            facts.insert("service".to_owned(), format!("{SERVICE} has none running."));
        }
        facts
    }
}
