//! Writes what this region remembers of the others.

use std::sync::Arc;

use model::region::Region;

use super::DONE;
use crate::apply::Tx;
use crate::{Answer, RowKey};

impl Tx<'_> {
    pub(super) fn put_region(&mut self, region: &Region) -> Answer {
        self.state.cluster.regions.put(&region.name, Arc::new(region.clone()));
        self.dirty.push(RowKey::region(&region.name));
        DONE
    }

    pub(super) fn follow_cluster(&mut self, cluster_id: &str) -> Answer {
        // The region has management tokens from now on. If it stops following, no stranger may bootstrap it.
        if self.state.acl.bootstrap_index == 0 {
            Arc::make_mut(&mut self.state.acl).bootstrap_index = self.index;
            self.dirty.push(RowKey::acl_bootstrap());
        }
        self.state.cluster.followed = Some(Arc::new(cluster_id.to_owned()));
        self.dirty.push(RowKey::followed_cluster());
        DONE
    }
}
