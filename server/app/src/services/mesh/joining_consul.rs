//! Keeps Drover's denies in force when a cluster begins to use Consul. See `docs/internals/mesh.md`.

use model::mesh::{ANY, BEFORE_CONSUL, Callers, Intention, Rule, was};
use model::node::CONSUL_ADDRESS_ATTRIBUTE;
use model::{Node, NodeId, NodeStatus};
use state::{Command, Operation, State};

use super::leaving_consul::{follows_consul, is_stand_in};
use crate::{CommandError, Mesh};

/// Keeps one command at about a megabyte.
const INTENTIONS_PER_COMMAND: usize = 256;

/// The callers of `destination` that no deny from before Consul stops, for a proxy on `node`.
pub fn not_denied(state: &State, node: NodeId, destination: &str) -> Callers {
    // A proxy may ask before the leader has heard that its node follows Consul.
    let is_unmarked = is_first_to_join(state, node);
    let rules = state.intentions_to(destination).chain(state.intentions_to(ANY)).filter_map(|one| {
        let holds = one.allows || one.meta.contains_key(BEFORE_CONSUL) || (is_unmarked && !is_stand_in(one));
        holds.then(|| Rule {
            source: &one.source.name,
            destination: &one.destination.name,
            allows: one.allows || was(&one.meta, "allow"),
        })
    });
    Callers::of(destination, rules, true)
}

/// A kept deny stays one when it is written again, and a new allow is not from before Consul.
pub(super) fn carry_mark(state: &State, new: &mut Intention) {
    if new.allows {
        new.meta.remove(BEFORE_CONSUL);
    } else if state
        .intention(&new.source.name, &new.destination.name)
        .is_some_and(|old| was(&old.meta, "deny"))
    {
        new.meta.insert(BEFORE_CONSUL.to_owned(), "deny".to_owned());
    }
}

/// True if the cluster has had a mesh of its own, and neither this node nor a living one is known to follow Consul.
fn is_first_to_join(state: &State, node: NodeId) -> bool {
    state.mesh_authority().is_some()
        && !state.nodes().any(|one| follows_consul(one) && (one.id == node || one.status != NodeStatus::Down))
}

impl Mesh<'_> {
    /// A restarted agent registers before this server tells it of Consul. It must not seem to leave and to join again.
    pub(crate) fn keep_following(self, new: &mut Node) {
        if !self.app.options.consul.address.is_empty()
            && !follows_consul(new)
            && let Some(url) =
                self.app.state().node(new.id).and_then(|old| old.attributes.get(CONSUL_ADDRESS_ATTRIBUTE))
        {
            new.attributes.insert(CONSUL_ADDRESS_ATTRIBUTE.to_owned(), url.clone());
        }
    }

    /// Marks the intentions in force before the first node is stored that follows Consul.
    pub(super) async fn before_node_joins(self, node: NodeId) -> Result<(), CommandError> {
        if !is_first_to_join(&self.app.state(), node) {
            return Ok(());
        }
        let mark =
            |one: &mut Intention| drop(one.meta.insert(BEFORE_CONSUL.to_owned(), one.action().to_owned()));
        self.rewrite(|one| !is_stand_in(one) && !one.meta.contains_key(BEFORE_CONSUL), mark).await?;
        if self.is_consuls() { self.close().await } else { Ok(()) }
    }

    /// Consul may deny what these allowed, so they must not be in force again when the cluster leaves it.
    pub(super) async fn suspend_allows(self) -> Result<(), CommandError> {
        self.rewrite(|one| one.allows && was(&one.meta, "allow"), |one| one.allows = false).await
    }

    async fn rewrite(
        self,
        is_due: fn(&Intention) -> bool,
        change: fn(&mut Intention),
    ) -> Result<(), CommandError> {
        let _alone = self.app.changing_mesh.lock().await;
        let mut due = Vec::from_iter(
            self.app.state().intentions().filter(|one| is_due(one)).map(|one| Intention::clone(one)),
        );
        due.iter_mut().for_each(change);
        for part in due.chunks(INTENTIONS_PER_COMMAND) {
            let operation = Operation::ChangeIntentions { remove: Vec::new(), put: part.to_vec() };
            self.app.propose_despite_backlog(Command::Operate { operation }).await?;
        }
        Ok(())
    }
}
