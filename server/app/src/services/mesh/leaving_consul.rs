//! Keeps a mesh that was Consul's closed until an operator chooses its default. See `docs/internals/mesh.md`.

use model::mesh::{ANY, FROM_CONSUL, Intention, Party, was};
use model::node::CONSUL_ADDRESS_ATTRIBUTE;
use model::{Node, NodeStatus};
use state::{Command, Operation, State};

use crate::{CommandError, Mesh};

/// The value of [`FROM_CONSUL`] in the deny that the leader writes.
const UNKNOWN: &str = "unknown";

/// True if the node's proxies follow Consul's intentions, as far as the node has reported.
pub fn follows_consul(node: &Node) -> bool {
    node.attributes.contains_key(CONSUL_ADDRESS_ATTRIBUTE)
}

/// True for a deny that the leader has put in the place of what Consul decides.
pub(super) fn is_stand_in(intention: &Intention) -> bool {
    !intention.allows
        && (was(&intention.meta, "allow")
            || intention.meta.get(FROM_CONSUL).is_some_and(|value| value == UNKNOWN))
}

/// True if this registration may be the first sign that the cluster leaves Consul.
fn leaves_with(state: &State, new: &Node) -> bool {
    let node_leaves = state.node(new.id).is_some_and(|old| follows_consul(old)) && !follows_consul(new);
    // A node that returns long after the others have left must not close a mesh that works.
    let own_mesh_works = || {
        state.mesh_authority().is_some()
            && state.nodes().any(|node| node.status == NodeStatus::Ready && !follows_consul(node))
    };
    node_leaves && !own_mesh_works()
}

impl Mesh<'_> {
    /// The deny that stands for Consul's intentions, which the servers cannot read.
    pub(super) fn stand_in(self) -> Intention {
        let any = Party { name: ANY.to_owned(), ..Party::default() };
        Intention {
            id: self.app.mint.id(),
            source: any.clone(),
            destination: any,
            description: "Consul's intentions are not copied yet; run: drover intention copy".to_owned(),
            meta: [(FROM_CONSUL.to_owned(), UNKNOWN.to_owned())].into(),
            ..Intention::default()
        }
    }

    /// Suspends the allows from before Consul, and writes that deny unless the mesh has a default.
    pub(crate) async fn close(self) -> Result<(), CommandError> {
        self.suspend_allows().await?;
        let _alone = self.app.changing_mesh.lock().await;
        if self.app.state().intention(ANY, ANY).is_none() {
            let operation = Operation::ChangeIntentions { remove: Vec::new(), put: vec![self.stand_in()] };
            self.app.propose_despite_backlog(Command::Operate { operation }).await?;
            self.warn_of_idle_intentions();
        }
        Ok(())
    }

    /// Only the nodes show that a cluster has left Consul in the same step in which it was upgraded or restored.
    pub(crate) async fn before_node_changes(self, new: &Node) -> Result<(), CommandError> {
        if follows_consul(new) {
            return Box::pin(self.before_node_joins(new.id)).await;
        }
        if leaves_with(&self.app.state(), new) { Box::pin(self.close()).await } else { Ok(()) }
    }

    /// Logs if the intentions that an operator has written are not the ones that decide.
    pub(crate) fn warn_of_idle_intentions(self) {
        let state = self.app.state();
        if self.is_consuls() && state.intentions().any(|intention| !is_stand_in(intention)) {
            tracing::warn!("{}", model::mesh::NOT_IN_FORCE);
        } else if !self.is_consuls() && state.intentions().any(|intention| is_stand_in(intention)) {
            tracing::warn!(
                "the mesh was Consul's, so it denies each call that no intention allows; run: drover intention copy"
            );
        }
    }
}
