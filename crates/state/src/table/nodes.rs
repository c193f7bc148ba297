//! Nodes, by id, and their claims on host volumes, by job.

use std::sync::Arc;

use imbl::OrdMap;
use model::Node;
use model::id::{JobKey, NodeId};
use model::node::VolumeClaim;

/// A job with its create index, an allocation's name, a volume's name, and the node.
pub(crate) type ClaimKey = (JobKey, u64, String, String, NodeId);

#[derive(Debug, Clone, Default)]
pub(crate) struct Nodes {
    pub(crate) by_id: OrdMap<NodeId, Arc<Node>>,
    pub(crate) claims: OrdMap<ClaimKey, Arc<VolumeClaim>>,
}

impl Nodes {
    /// Returns the node's former row.
    pub(crate) fn put(&mut self, node: Arc<Node>) -> Option<Arc<Node>> {
        let old = self.by_id.get(&node.id).cloned();
        self.index_claims(node.id, old.as_ref().map_or(&[], |old| &old.volume_claims), &node.volume_claims);
        self.by_id.insert(node.id, node)
    }

    pub(crate) fn remove(&mut self, id: NodeId) -> Option<Arc<Node>> {
        let old = self.by_id.remove(&id)?;
        self.index_claims(id, &old.volume_claims, &[]);
        Some(old)
    }

    fn index_claims(&mut self, node: NodeId, old: &[VolumeClaim], new: &[VolumeClaim]) {
        let key = |claim: &VolumeClaim| {
            let job = JobKey::new(&claim.namespace, &claim.job_id);
            (job, claim.job_create_index, claim.alloc_name.clone(), claim.volume.clone(), node)
        };
        // Most changes of a node leave its claims alone, or add some.
        let added = new.strip_prefix(old).unwrap_or_else(|| {
            for claim in old {
                self.claims.remove(&key(claim));
            }
            new
        });
        for claim in added {
            self.claims.insert(key(claim), Arc::new(claim.clone()));
        }
    }
}
