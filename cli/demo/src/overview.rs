//! Fetches the demo cluster's status and formats it as tables.
//!
//! Unreachable servers are shown too. Lists use `stale` reads, so they also work without a leader.

mod facts;

use super::cluster::{Cluster, SERVERS};
use super::jobs;
use api::agent::AgentSelf;
use api::allocations::AllocStub;
use api::deployments::Deployment;
use api::jobs::JobStub;
use api::nodes::NodeStub;
use commands::http::ApiClient;
use commands::output;
use model::{ClientStatus, DeploymentStatus, JobStatus, NodeStatus};
use serde::de::DeserializeOwned;
use sorting::SliceOrder;
use std::collections::BTreeMap;
use std::time::Duration;

/// Request timeout.
const TIMEOUT: Duration = Duration::from_millis(900);

/// The cluster at one moment.
#[derive(Debug, Default, Clone, PartialEq)]
pub(super) struct Overview {
    servers: Vec<ServerView>,
    /// Process ids of the client agents by node name; `None` for one that does not run.
    clients: BTreeMap<String, Option<u32>>,
    nodes: Vec<NodeStub>,
    jobs: Vec<JobStub>,
    allocs: Vec<AllocStub>,
    deployment: Option<Deployment>,
}

#[derive(Debug, Default, Clone, PartialEq)]
struct ServerView {
    name: String,
    http: String,
    pid: Option<u32>,
    /// Whether the server responded.
    answers: bool,
    /// Whether the server reports itself as leader.
    leads: bool,
}

impl Overview {
    /// Queries all servers.
    pub(super) async fn fetch(cluster: &mut Cluster) -> Overview {
        let mut overview = Overview::default();
        let mut clients: Vec<ApiClient> = Vec::new();
        for process in &mut cluster.servers {
            let mut view = ServerView {
                name: process.name.clone(),
                http: process.http.clone(),
                pid: process.pid(),
                ..ServerView::default()
            };
            // The user may have started a killed server again.
            if let Ok(client) = ApiClient::at(&process.http)
                && let Some(own) = ask::<AgentSelf>(&client, "/v1/agent/self").await
            {
                view.answers = true;
                view.leads = own.stat("nomad", "leader") == Some("true");
                // Prefer the leader, which has the latest state.
                clients.insert(if view.leads { 0 } else { clients.len() }, client);
            }
            overview.servers.push(view);
        }
        for process in &mut cluster.clients {
            let pid = process.pid();
            overview.clients.insert(process.name.clone(), pid);
        }
        if let Some(client) = clients.first() {
            overview.nodes = ask(client, "/v1/nodes").await.unwrap_or_default();
            overview.jobs = ask(client, "/v1/jobs").await.unwrap_or_default();
            overview.allocs = ask(client, "/v1/allocations").await.unwrap_or_default();
            let path = format!("/v1/job/{}/deployment", jobs::SERVICE);
            overview.deployment = ask::<Option<Deployment>>(client, &path).await.flatten();
        }
        overview.nodes.order_by(|a, b| a.name.cmp(&b.name));
        overview
            .allocs
            .order_by(|a, b| (&a.job_id, &a.name, a.create_index).cmp(&(&b.job_id, &b.name, b.create_index)));
        overview
    }

    /// Whether jobs can be registered: all servers answer, one leads, all nodes are ready.
    pub(super) fn is_ready(&self) -> bool {
        self.servers.iter().filter(|server| server.answers).count() == SERVERS
            && self.servers.iter().filter(|server| server.leads).count() == 1
            && self.clients.keys().all(|name| self.node_is_ready(name))
    }

    /// The name of an agent that does not run.
    pub(super) fn ended_agent(&self) -> Option<&String> {
        let servers = self.servers.iter().map(|server| (&server.name, &server.pid));
        servers.chain(&self.clients).find(|(_, pid)| pid.is_none()).map(|(name, _)| name)
    }

    fn node_is_ready(&self, name: &str) -> bool {
        self.nodes.iter().any(|node| node.name == *name && node.status == NodeStatus::Ready)
    }

    /// Whether the service is deployed and the batch job is complete.
    pub(super) fn is_done(&self) -> bool {
        let count = |job: &str, status: ClientStatus| {
            self.allocs.iter().filter(|alloc| alloc.job_id == job && alloc.client_status == status).count()
        };
        let deployed = self.deployment.as_ref().is_some_and(|deployment| {
            let healthy = |group: &api::deployments::GroupDeployment| {
                group.healthy_allocs >= group.desired_total && group.desired_total > 0
            };
            deployment.status == DeploymentStatus::Successful
                || (deployment.status == DeploymentStatus::Running
                    && deployment.task_groups.values().all(healthy))
        });
        // The lists are fetched in sequence, so an allocation may appear finished before its job does.
        let ended = self.jobs.iter().any(|job| job.id == jobs::BATCH && job.status == JobStatus::Dead);
        deployed
            && ended
            && count(jobs::SERVICE, ClientStatus::Running) == jobs::SERVICE_COUNT
            && count(jobs::BATCH, ClientStatus::Complete) == 1
    }

    /// Name of the server that says it leads.
    pub(super) fn leader(&self) -> Option<&str> {
        self.servers.iter().find(|server| server.leads).map(|server| server.name.as_str())
    }

    /// Name and HTTP address of a follower.
    pub(super) fn follower(&self) -> Option<(String, String)> {
        let follower = self.servers.iter().find(|server| server.answers && !server.leads)?;
        Some((follower.name.clone(), follower.http.clone()))
    }

    /// Name and HTTP address of a server that answers. A follower comes first, because the user may kill the leader.
    pub(super) fn contact(&self) -> Option<(&str, &str)> {
        let server = self.servers.iter().filter(|server| server.answers).min_by_key(|server| server.leads)?;
        Some((&server.name, &server.http))
    }

    /// False while a server is too busy to answer in time, so that the overview is incomplete.
    pub(super) fn all_that_run_answer(&self) -> bool {
        self.servers.iter().all(|server| server.answers || server.pid.is_none())
    }

    /// Whether the process of the server with this name has ended.
    pub(super) fn has_stopped(&self, name: &str) -> bool {
        self.servers.iter().any(|server| server.name == name && server.pid.is_none())
    }

    /// Process ID of the leader, if the other servers have a quorum without it.
    pub(super) fn leader_to_spare(&self) -> Option<u32> {
        let all_answer = self.servers.iter().all(|server| server.answers);
        let leader = self.servers.iter().find(|server| server.leads)?;
        leader.pid.filter(|_| all_answer)
    }

    /// Process id of a client agent, while a leader can give its work to another one.
    pub(super) fn client_to_spare(&self) -> Option<u32> {
        let ready = self.leader().is_some() && self.clients.keys().all(|name| self.node_is_ready(name));
        let first = self.clients.values().next().copied().flatten();
        first.filter(|_| ready && self.clients.values().all(Option::is_some))
    }

    /// Tables, each with its title.
    pub(super) fn tables(&self) -> Vec<(&'static str, Vec<Vec<String>>)> {
        vec![
            ("Servers", self.server_rows()),
            ("Nodes", self.node_rows()),
            ("Jobs", self.job_rows()),
            ("Allocations", self.alloc_rows()),
        ]
    }

    fn server_rows(&self) -> Vec<Vec<String>> {
        let mut rows = vec![row(["Name", "HTTP", "PID", "State"])];
        for server in &self.servers {
            let state = match server {
                ServerView { pid: None, .. } => "stopped",
                ServerView { answers: false, .. } => "does not answer",
                ServerView { leads: true, .. } => "leader",
                _ => "follower",
            };
            rows.push(row([&server.name, &server.http, &pid(server.pid), state]));
        }
        rows
    }

    fn node_rows(&self) -> Vec<Vec<String>> {
        let mut rows = vec![row(["Name", "ID", "PID", "Status", "Running"])];
        for (name, process) in &self.clients {
            let node = self.nodes.iter().find(|node| node.name == *name);
            let id = node.map_or("", |node| node.id.as_str());
            let running = self
                .allocs
                .iter()
                .filter(|alloc| {
                    alloc.node_id == id && !id.is_empty() && alloc.client_status == ClientStatus::Running
                })
                .count();
            rows.push(row([
                name,
                output::id(id, false),
                &pid(*process),
                node.map_or("not registered", |node| node.status.as_str()),
                &running.to_string(),
            ]));
        }
        rows
    }

    fn job_rows(&self) -> Vec<Vec<String>> {
        let mut rows = vec![row(["ID", "Type", "Status", "Running", "Complete", "Failed", "Deployment"])];
        for job in &self.jobs {
            let groups = job.job_summary.summary.values();
            let sum =
                |of: fn(&api::jobs::GroupSummary) -> i64| groups.clone().map(of).sum::<i64>().to_string();
            let deployment = self.deployment.as_ref().filter(|of| of.job_id == job.id);
            rows.push(row([
                &job.id,
                &job.kind,
                job.status.as_str(),
                &sum(|group| group.running),
                &sum(|group| group.complete),
                &sum(|group| group.failed),
                deployment.map_or("", |deployment| deployment.status.as_str()),
            ]));
        }
        rows
    }

    fn alloc_rows(&self) -> Vec<Vec<String>> {
        let mut rows = vec![row(["ID", "Name", "Node", "Desired", "Status"])];
        for alloc in &self.allocs {
            rows.push(row([
                output::id(&alloc.id, false),
                &alloc.name,
                &alloc.node_name,
                alloc.desired_status.as_str(),
                alloc.client_status.as_str(),
            ]));
        }
        rows
    }
}

fn row<const N: usize>(cells: [&str; N]) -> Vec<String> {
    cells.iter().map(|cell| (*cell).to_owned()).collect()
}

fn pid(pid: Option<u32>) -> String {
    pid.map(|pid| pid.to_string()).unwrap_or_default()
}

/// Sends one request. Returns `None` on error or timeout.
async fn ask<T: DeserializeOwned>(client: &ApiClient, path: &str) -> Option<T> {
    let answer = client.get_typed::<T>(path, &[("stale", "true")]);
    let answer = tokio::time::timeout(TIMEOUT, answer).await.ok()?;
    answer.ok().map(|(shape, _)| shape)
}

#[cfg(test)]
mod tests;
