//! Types of the agent API and of raft membership.

mod config;
mod unset;

use std::collections::BTreeMap;

use serde_json::Value;

use crate::shape::shape;
pub use config::complete_config;

shape! {
    /// The response of `/v1/agent/self`.
    AgentSelf {
        "config" config: Value,
        "member" member: Value as Member,
        "stats" stats: BTreeMap<String, BTreeMap<String, String>>,
    }
    /// Servers that an agent knows.
    Members {
        "Members" members: Vec<Member>,
        "ServerDC" server_dc: String,
        "ServerName" server_name: String,
        "ServerRegion" server_region: String,
    }
    /// A server.
    Member {
        "Addr" addr: String,
        "DelegateCur" delegate_cur: u8,
        "DelegateMax" delegate_max: u8,
        "DelegateMin" delegate_min: u8,
        "Name" name: String,
        "Port" port: u16,
        "ProtocolCur" protocol_cur: u8,
        "ProtocolMax" protocol_max: u8,
        "ProtocolMin" protocol_min: u8,
        "Status" status: String,
        "Tags" tags: BTreeMap<String, String>,
    }
    /// The health of an agent's server or client.
    HealthOf { "message" message: String, "ok" ok: bool }
    /// The response of `/v1/agent/join`.
    Joined { "error" error: String, "num_joined" num_joined: u64 }
    /// The workers of a server.
    Schedulers { "schedulers" schedulers: Vec<Worker>, "server_id" server_id: String }
    Worker {
        "enabled_schedulers" enabled_schedulers: Vec<String>,
        "id" id: String,
        "started" started: String,
        "status" status: String,
        "workload_status" workload_status: String,
    }
    /// The number of scheduler workers and the evaluation types they process.
    SchedulersConfig {
        "enabled_schedulers" enabled_schedulers: Vec<String>,
        "num_schedulers" num_schedulers: i64,
        "server_id" server_id: String,
    }
    /// The response to a leadership transfer.
    Transferred {
        "Err" error: Option<String>,
        "From" from: RaftPeer,
        "Noop" noop: bool,
        "To" to: RaftPeer,
    }
    RaftPeer { "Address" address: Option<String>, "ID" id: String }
    RaftConfiguration { "Index" index: u64, "Servers" servers: Vec<RaftServer> }
    RaftServer {
        "Address" address: String,
        "ID" id: String,
        "Leader" leader: bool,
        "Node" node: String,
        "RaftProtocol" raft_protocol: String,
        "Voter" voter: bool,
    }
}
