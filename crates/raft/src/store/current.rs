//! The state that was applied last, with its place in the log.

use std::sync::Arc;

use disk::host;
use serde::{Deserialize, Serialize};
use state::State;

use crate::log_types::{LogId, StoredMembership};
use crate::snapshot::header::Header;

#[derive(Debug, Clone, Default)]
pub(crate) struct Current {
    pub(crate) state: Arc<State>,
    pub(crate) applied: Option<LogId>,
    pub(crate) membership: Arc<StoredMembership>,
}

impl Current {
    pub(super) fn position(&self) -> Applied {
        let membership = Arc::clone(&self.membership);
        Applied { log_id: self.applied, membership, index: self.state.index() }
    }

    pub(super) fn header(&self) -> Header {
        let (term, index) = self.applied.map_or((0, 0), |applied| (applied.leader_id.term, applied.index));
        Header {
            last_log_id: self.applied,
            membership: (*self.membership).clone(),
            snapshot_id: format!("{term}-{index}-{}", host::mint().simple()),
            index: self.state.index(),
            sealed_keys: Vec::new(),
            origin: None,
        }
    }
}

/// The position that is stored with the tables. Its field names are on disk.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Applied {
    pub(crate) log_id: Option<LogId>,
    pub(crate) membership: Arc<StoredMembership>,
    /// The clients' index; must equal the counter in the rows.
    pub(crate) index: u64,
}

impl tables::Position for Applied {
    fn index(&self) -> u64 {
        self.index
    }
}
