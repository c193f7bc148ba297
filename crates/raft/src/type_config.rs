//! The types that openraft is used with.

use crate::core_runtime::Runtime;
use crate::member::Member;
use crate::proposal::Reply;
use crate::snapshot::file::SnapshotFile;
use crate::write_path::batch::Batch;

openraft::declare_raft_types!(
    /// Drover's raft.
    pub(crate) TypeConfig:
        D = Batch,
        R = Reply,
        NodeId = u64,
        Node = Member,
        Entry = openraft::Entry<TypeConfig>,
        SnapshotData = SnapshotFile,
        Responder = openraft::raft::responder::OneshotResponder<TypeConfig>,
        AsyncRuntime = Runtime,
);

pub(crate) type RaftCore = openraft::Raft<TypeConfig>;
pub(crate) type Entry = openraft::Entry<TypeConfig>;

/// Whether raft believes that this server leads.
pub(crate) fn is_leader(core: &RaftCore) -> bool {
    core.server_metrics().borrow().state == openraft::ServerState::Leader
}
