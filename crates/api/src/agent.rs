//! Types of the agent API and of raft membership.

mod config;
mod unset;

use std::collections::BTreeMap;

use serde_json::Value;

use crate::shape::shape;
pub use config::complete_config;

shape! {
    /// What an agent says about itself.
    AgentSelf {
        /// Its configuration, without secrets.
        "config" config: Value,
        /// The agent as a member of the cluster.
        "member" member: Value as Member,
        /// Figures about its parts, such as `raft`, as texts.
        "stats" stats: BTreeMap<String, BTreeMap<String, String>>,
    }
    /// The part of an agent's configuration that commands read.
    Settings as "AgentSettings" {
        /// The agent's region.
        "Region" region: String,
        /// The settings of the web interface.
        "UI" ui: UiSettings,
    }
    /// The settings of the web interface. An older agent may lack each.
    UiSettings as "AgentUiSettings" {
        /// Whether the agent serves it.
        "Enabled" enabled: Option<bool>,
        /// Whether commands print links to it.
        "ShowCLIHints" show_cli_hints: Option<bool>,
    }
    /// Servers that an agent knows.
    Members {
        /// The servers.
        "Members" members: Vec<Member>,
        /// The datacenter of the server that responds.
        "ServerDC" server_dc: String,
        /// The name of the server that responds.
        "ServerName" server_name: String,
        /// The region of the server that responds.
        "ServerRegion" server_region: String,
    }
    /// A server. Drover's servers do not gossip, so the versions of that protocol are constants.
    Member {
        /// Its IP address.
        "Addr" addr: String,
        /// A constant, for Nomad's clients.
        "DelegateCur" delegate_cur: u8,
        /// A constant, for Nomad's clients.
        "DelegateMax" delegate_max: u8,
        /// A constant, for Nomad's clients.
        "DelegateMin" delegate_min: u8,
        /// Its name and region.
        "Name" name: String,
        /// Its `ports.serf`, or else its RPC port.
        "Port" port: u16,
        /// A constant, for Nomad's clients.
        "ProtocolCur" protocol_cur: u8,
        /// A constant, for Nomad's clients.
        "ProtocolMax" protocol_max: u8,
        /// A constant, for Nomad's clients.
        "ProtocolMin" protocol_min: u8,
        /// Whether it responds, such as `alive` or `failed`.
        "Status" status: String,
        /// Facts about it, such as its id, datacenter and version.
        "Tags" tags: BTreeMap<String, String>,
    }
    /// The health of an agent's server or client.
    HealthOf as "AgentHealth" {
        /// `ok`, or what is wrong.
        "message" message: String,
        /// True if it is healthy.
        "ok" ok: bool,
    }
    /// The result of joining other servers.
    Joined {
        /// Why joining failed. Empty if it did not.
        "error" error: String,
        /// How many of the servers were joined.
        "num_joined" num_joined: u64,
    }
    /// The scheduler workers of a server.
    Schedulers {
        /// The workers.
        "schedulers" schedulers: Vec<Worker>,
        /// The name of the server.
        "server_id" server_id: String,
    }
    /// A worker that processes evaluations.
    Worker as "SchedulerWorker" {
        /// The types of evaluations that it takes.
        "enabled_schedulers" enabled_schedulers: Vec<String>,
        /// The id of the worker.
        "id" id: String,
        /// When it started, in RFC 3339.
        "started" started: String,
        /// Whether it is started or paused.
        "status" status: String,
        /// `WaitingToDequeue` on the leader, and otherwise `Paused`.
        "workload_status" workload_status: String,
    }
    /// The number of scheduler workers and the evaluation types they process.
    SchedulersConfig {
        /// The types of evaluations that the workers take.
        "enabled_schedulers" enabled_schedulers: Vec<String>,
        /// The number of workers.
        "num_schedulers" num_schedulers: i64,
        /// The name of the server. A request need not give it.
        "server_id" server_id: String,
    }
    /// The response to a leadership transfer.
    Transferred as "LeadershipTransfer" {
        /// Why the transfer failed, or null.
        "Err" error: Option<String>,
        /// The leader before.
        "From" from: RaftPeer,
        /// True if the server was the leader already.
        "Noop" noop: bool,
        /// The server that was asked to lead.
        "To" to: RaftPeer,
    }
    /// A server in a leadership transfer.
    RaftPeer like RaftServer { "Address" address: Option<String>, "ID" id: String }
    /// The servers that replicate the log.
    RaftConfiguration {
        "Index" index: u64,
        /// One entry for each server.
        "Servers" servers: Vec<RaftServer>,
    }
    /// A server that replicates the log.
    RaftServer {
        /// The address at which other servers reach it.
        "Address" address: String,
        /// The id of the server.
        "ID" id: String,
        /// True if it leads.
        "Leader" leader: bool,
        /// Its name.
        "Node" node: String,
        /// A constant, for Nomad's clients.
        "RaftProtocol" raft_protocol: String,
        /// True if it counts in elections and for the quorum.
        "Voter" voter: bool,
    }
}

impl AgentSelf {
    /// A figure of `stats`; `None` if it is missing or empty.
    pub fn stat(&self, part: &str, name: &str) -> Option<&str> {
        self.stats.get(part)?.get(name).map(String::as_str).filter(|text| !text.is_empty())
    }

    /// The id of the agent's node; `None` if it runs no client agent.
    pub fn node_id(&self) -> Option<&str> {
        self.stat("client", "node_id")
    }

    /// The defaults if the configuration has another form.
    pub fn settings(&self) -> Settings {
        crate::json::from_value(&self.config).unwrap_or_default()
    }
}
