//! Records which machine is which node: copies of a node, and a machine that was reinstalled.

use model::alloc::DesiredTransition;
use model::node::NodeEvent;
use model::node::holder::{COPIES_MAX, NodeAgent};
use model::{Node, NodeId};
use uuid::Uuid;

use crate::apply::Tx;
use crate::command::Seed;
use crate::{Answer, Refusal};

impl Tx<'_> {
    pub(super) fn note_copy(&mut self, id: NodeId, copy: &NodeAgent) -> Result<Answer, Refusal> {
        let mut node = self.own_node(id)?;
        if node.holder.as_ref().is_some_and(|holder| holder.run == copy.run) {
            return Ok(Answer::Done);
        }
        node.copies.retain(|known| ![copy.run, copy.follows].contains(&known.run));
        node.copies.push(copy.clone());
        node.copies.drain(..node.copies.len().saturating_sub(COPIES_MAX));
        Ok(self.put_with_event(node, format!("A copy of the node at {} was refused", copy.address)))
    }

    pub(super) fn settle_copies(&mut self, id: NodeId, admit: Option<Uuid>) -> Result<Answer, Refusal> {
        let mut node = self.own_node(id)?;
        let Some(run) = admit else {
            node.copies.clear();
            return Ok(self.put_with_event(node, "The node's copies were forgotten".to_owned()));
        };
        let at = node.copies.iter().position(|copy| copy.run == run).ok_or(Refusal::UnknownCopy)?;
        let copy = NodeAgent { follows: Uuid::nil(), ..node.copies.remove(at) };
        let message = format!("The copy at {} has become the node", copy.address);
        node.holder = Some(Box::new(copy));
        Ok(self.put_with_event(node, message))
    }

    pub(super) fn reclaim_node(&mut self, id: NodeId, former: NodeId, seed: Seed) -> Result<Answer, Refusal> {
        let (mut node, old) = (self.own_node(id)?, self.own_node(former)?);
        if !old.is_unreachable() {
            return Err(Refusal::FormerNodeIsUp);
        }
        // This is the only step that can be refused, so it comes first.
        let told = self.events.len();
        let answer = self.purge_node(former, seed)?;
        // The volumes live on under the same ids.
        let news = self
            .events
            .split_off(told)
            .into_iter()
            .filter(|event| !matches!(event, crate::Event::HostVolume { .. }));
        self.events.extend(news);
        self.give_up_allocs_of(former);
        let claims = old.claims_kept_by(&node);
        // The node has claimed the jobs' own volumes when it got them.
        node.volume_claims
            .retain(|own| !own.is_for_own_volume() || claims.iter().all(|claim| claim.volume != own.volume));
        node.volume_claims.extend(claims);
        self.put_with_event(node, format!("The node has taken the place of node {}", former.short()));
        Ok(answer)
    }

    /// Stops what a node that is gone for good still has, as `alloc stop` would. Its evaluations come with its purge.
    pub(super) fn give_up_allocs_of(&mut self, node: NodeId) {
        let stop = DesiredTransition { migrate: Some(true), ..DesiredTransition::default() };
        let left = self.state.allocs_of_node(node).filter(|alloc| alloc.occupies());
        let stops: Vec<_> = left.map(|alloc| (alloc.id, stop)).collect();
        self.transition_allocs(&stops, &[]);
    }

    fn own_node(&self, id: NodeId) -> Result<Node, Refusal> {
        self.state.node(id).map(|node| Node::clone(node)).ok_or(Refusal::UnknownNode)
    }

    fn put_with_event(&mut self, mut node: Node, message: String) -> Answer {
        self.note_node_event(
            &mut node,
            NodeEvent { message, subsystem: "Cluster".into(), ..NodeEvent::default() },
        );
        self.put_node(node);
        Answer::Node { eval_ids: Vec::new(), node_modify_index: self.index }
    }
}
