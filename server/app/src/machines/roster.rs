//! Decides which holders of a valid certificate may connect, and which node each may register.

use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use enrollment::Claim;
use enrollment::wire::Refusal;
use futures::future::BoxFuture;
use model::Node;
use model::machine::{Machine, Trust};
use state::{MachineStanding, MembershipChange, State, Table};
use tokio::time::{sleep, timeout};
use transport::{Peer, Role, Roster};

use crate::{App, Machines};

/// How long a handshake waits for this server to catch up.
const CATCH_UP_LIMIT: Duration = Duration::from_millis(500);
/// Open connections close this long after a removal, so that the response reaches an operator who asked through the
/// removed machine.
const CLOSE_AFTER: Duration = Duration::from_millis(500);
/// How long the first node waits for its cluster to be founded.
const FOUNDING_LIMIT: Duration = Duration::from_secs(5);

struct Members(Weak<App>);

/// Call this before the server listens.
pub fn install_roster(app: &Arc<App>) {
    if app.machines().are_managed() {
        app.options.raft.transport.set_roster(Arc::new(Members(Arc::downgrade(app))));
    }
}

/// Closes the connections of machines that are no longer members. Runs until it is dropped.
pub(crate) async fn review_connections(app: Arc<App>) {
    if !app.machines().are_managed() {
        return;
    }
    loop {
        let seen = app.state().table_index(Table::Configurations);
        app.options.raft.transport.review_connections();
        app.tables.beyond(&[Table::Configurations], seen).await;
        sleep(CLOSE_AFTER).await;
    }
}

impl Roster for Members {
    fn admits<'a>(&'a self, certificate: &'a [u8], role: Role) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let Some((app, claim)) = self.0.upgrade().zip(Claim::read(certificate)) else { return false };
            let is_unseen = || {
                app.state().cluster_ca().is_some()
                    && standing(&app.state(), &claim) == MachineStanding::Unseen
            };
            let has_caught_up = is_unseen()
                && app.knows_leader()
                && timeout(CATCH_UP_LIMIT, app.raft.read_barrier())
                    .await
                    .is_ok_and(|reached| reached.is_ok());
            // No member has joined later than a current state reaches.
            let is_forged = has_caught_up && is_unseen();
            !is_forged && is_tolerated(&app.state(), &claim, role)
        })
    }

    fn tolerates(&self, certificate: &[u8], role: Role) -> bool {
        self.0
            .upgrade()
            .zip(Claim::read(certificate))
            .is_some_and(|(app, claim)| is_tolerated(&app.state(), &claim, role))
    }
}

fn is_tolerated(state: &State, claim: &Claim, role: Role) -> bool {
    let is_withdrawn = || {
        let ca = state.cluster_ca().filter(|ca| ca.roots.iter().any(|root| root.trust == Trust::Withdrawn));
        ca.and_then(|ca| claim.issuer(ca)).is_some_and(|root| root.trust == Trust::Withdrawn)
    };
    match (standing(state, claim), role) {
        // Its key is registered, and it learns of a new CA through this very connection.
        (MachineStanding::Member(machine), Role::Server) => machine.role.is_server(),
        // A node renews when it loses its session.
        (MachineStanding::Member(_) | MachineStanding::Forgotten, Role::Client)
        | (MachineStanding::Unseen, Role::Server | Role::Client) => !is_withdrawn(),
        _ => false,
    }
}

pub(super) fn standing(state: &State, claim: &Claim) -> MachineStanding {
    // A member's issuer does not matter, and takes time to verify.
    let ca = state.cluster_ca().filter(|_| state.machine(claim.machine.id).is_none());
    state.standing_of(&claim.machine, ca.and_then(|ca| claim.issuer(ca)))
}

impl Machines<'_> {
    /// Checks that the peer of a session may register this node. The error is for the agent.
    pub async fn check_node(self, node: &Node, peer: &Peer) -> Result<(), String> {
        let claim =
            peer.certificate.as_deref().and_then(Claim::read).ok_or("the agent has no certificate")?;
        // If the wait fails, the next step says why.
        let _ = timeout(FOUNDING_LIMIT, self.until_founded()).await;
        let machine = self
            .member(&claim, peer.ip)
            .await
            .map_err(|refusal| enrollment::Error::from(refusal).to_string())?;
        let pool = if node.node_pool.is_empty() { model::node_pool::DEFAULT } else { &node.node_pool };
        let reason = if !machine.role.is_node() {
            "its machine has joined with the role server".to_owned()
        } else if machine.id != node.id {
            format!(
                "its state is not that of machine {}; run `drover cluster reset` on it, and join again",
                machine.id.short()
            )
        } else if machine.node_pool != pool {
            format!(
                "its machine may run only in the node pool {}; correct client.node_pool",
                machine.node_pool
            )
        } else {
            return Ok(());
        };
        self.note_refusal(node, &reason);
        Err(format!("Permission denied: {reason}"))
    }

    /// The member with this key, after a restore also one that the backup lacks. Only a server that has caught up says
    /// that there is none.
    pub(super) async fn member(self, claim: &Claim, ip: IpAddr) -> Result<Arc<Machine>, Refusal> {
        let row = || self.app.state().machine(claim.machine.id).cloned();
        if let Some(machine) = row() {
            return Ok(machine);
        }
        self.app.catch_up().await.map_err(|error| Refusal::Unavailable(error.to_string()))?;
        let state = self.app.state();
        let ca = state
            .cluster_ca()
            .ok_or_else(|| Refusal::Unavailable("the cluster is still starting".to_owned()))?;
        if let Some(issuer) = claim
            .issuer(ca)
            .filter(|root| state.standing_of(&claim.machine, Some(root)) == MachineStanding::Forgotten)
        {
            let machine = Machine { address: ip.to_string(), ..claim.machine.clone() };
            let change = MembershipChange::Readmit { machine, issuer: issuer.pin.clone() };
            self.change_anywhere(change).await.map_err(|error| Refusal::Unavailable(error.to_string()))?;
            tracing::info!(machine = %claim.machine.id, name = claim.machine.name, "a node that the backup lacks is back");
        }
        row().ok_or(Refusal::NoMember)
    }
}
