//! The servers' part in a cluster that issues its own certificates. See `docs/internals/cluster-ca.md`.

mod ca;
mod enroll;
pub(crate) mod ephemeral;

mod removal;
mod roster;
mod tokens;

use std::sync::Arc;

use model::machine::{ClusterCa, Machine};
use proto::v1::Payload;
use raft::Member;
use sorting::SliceOrder;
use state::{Command, MembershipChange, Operation, Outcome, State};
use transport::Lane;

pub(crate) use self::ca::keep_ca;

pub use self::roster::install_roster;
pub(crate) use self::roster::review_connections;
use crate::requests::error::ApiError;
use crate::{CommandError, Machines};

impl Machines<'_> {
    /// True if the cluster issues its own certificates.
    pub fn are_managed(self) -> bool {
        self.app.options.machine_dir.is_some()
    }

    /// # Errors
    /// The cluster has certificates of its operator's, or none, or is still being founded.
    pub fn ca(self) -> Result<Arc<ClusterCa>, ApiError> {
        if !self.are_managed() {
            let text = "this cluster was not made with `drover cluster init`, so it has no CA, machines or join tokens of its own";
            return Err(ApiError::BadRequest(text.to_owned()));
        }
        let ca = self.app.state().cluster_ca().cloned();
        ca.ok_or_else(|| ApiError::try_later("this server does not have the cluster's CA yet".to_owned()))
    }

    /// Waits until a cluster from `cluster init` has stored its CA and its first token.
    pub(crate) async fn until_founded(self) {
        let is_founded = |state: &Arc<State>| !self.are_managed() || state.cluster_ca().is_some();
        // The wait fails only when the server stops.
        let _ = self.app.raft.watch_state().wait_for(is_founded).await;
    }

    /// All members, by name.
    pub fn list(self, state: &State) -> Vec<api::machines::Machine> {
        let (servers, leader) =
            (self.servers(state), self.app.servers().known_leader().map(|leader| leader.id));
        let show = |machine: &Arc<Machine>| {
            let (server, node) =
                (servers.iter().find(|(_, owner)| owner.id == machine.id), state.node(machine.id));
            let advertised = server.map(|(member, _)| &member.rpc_addr).or(node.map(|node| &node.http_addr));
            let server_status = match server {
                _ if !machine.role.is_server() => "",
                None => "absent",
                Some((member, _)) if Some(member.id) == leader => "leader",
                Some((member, _)) if !self.app.servers().reachable(member.id) => "unreachable",
                Some((member, _)) if member.voter => "voter",
                Some(_) => "standby",
            };
            let node_status = node.map_or("absent", |node| node.status.as_str());
            api::machines::Machine {
                address: advertised
                    .and_then(|address| ip_of(address))
                    .unwrap_or_else(|| machine.address.clone()),
                id: machine.id.text(),
                joined_at: api::machines::time(machine.joined_at),
                name: machine.name.clone(),
                node_pool: machine.node_pool.clone(),
                node_status: if machine.role.is_node() { node_status } else { "" }.to_owned(),
                role: machine.role.to_string(),
                server_status: server_status.to_owned(),
            }
        };
        let mut machines: Vec<_> = state.machines().collect();
        machines.order_by_key(|machine| (&machine.name, machine.joined_at));
        machines.into_iter().map(show).collect()
    }

    /// Commits a change on this server, which must be the leader. Returns its index.
    pub async fn change_here(self, change: MembershipChange) -> Result<u64, CommandError> {
        let operation = Operation::ChangeMembership { change: Box::new(change) };
        let committed = self.app.propose(Command::Operate { operation }).await?;
        match committed.outcome {
            Outcome::Refused(refusal) => Err(CommandError::Refused(refusal.to_string())),
            _ => Ok(committed.index),
        }
    }

    /// Commits a change through the leader, and waits until this server has applied it.
    async fn change_anywhere(self, change: MembershipChange) -> Result<(), CommandError> {
        let Some(mut leader) = self.app.nodes().leader_client(Lane::Requests) else {
            return self.change_here(change).await.map(drop);
        };
        let reply = leader.change_membership(Payload { body: model::codec::encode(&change).into() }).await;
        crate::requests::write_reply::from_reply(
            reply.map_err(|status| CommandError::Unknown(status.message().to_owned()))?.into_inner(),
        )?;
        self.app.catch_up().await.map(drop).map_err(|error| CommandError::Unknown(error.to_string()))
    }

    /// Commits an operator's change.
    async fn operate(self, change: MembershipChange) -> Result<u64, ApiError> {
        Ok(self.app.operate(Operation::ChangeMembership { change: Box::new(change) }).await?.index)
    }

    /// Raft's members with their machines.
    fn servers(self, state: &State) -> Vec<(Member, Arc<Machine>)> {
        let with_machine = |member: Member| {
            let machine = Arc::clone(state.server_named(&member.name, ip_of(&member.rpc_addr).as_deref())?);
            Some((member, machine))
        };
        self.app.raft.members().into_iter().filter_map(with_machine).collect()
    }

    /// The RPC addresses of the cluster's servers.
    pub fn server_addresses(self) -> Vec<String> {
        self.app.raft.members().into_iter().map(|member| member.rpc_addr).collect()
    }

    /// Seconds since 1970.
    pub fn now(self) -> i64 {
        self.app.clock.now_ns() / 1_000_000_000
    }
}

fn ip_of(address: &str) -> Option<String> {
    Some(address.parse::<std::net::SocketAddr>().ok()?.ip().to_string())
}

impl From<enrollment::Error> for ApiError {
    fn from(error: enrollment::Error) -> Self {
        ApiError::Internal(error.to_string())
    }
}
