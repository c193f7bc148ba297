//! The events that `apply` emits for controllers, agent sessions and the event stream.

use std::sync::Arc;

use model::csi::Volume;
use model::id::{JobKey, NodeId};
use model::{Allocation, Deployment, Evaluation, Job, Node, NodePool, ServiceRegistration};

/// A change. Events carry the new object, so readers need no lookup.
#[derive(Debug, Clone)]
pub enum Event {
    /// A leader took over.
    Tenure(u64),
    /// A job was registered, stopped or purged.
    Job {
        key: JobKey,
        /// `None` if the job was purged.
        job: Option<Arc<Job>>,
    },
    /// A periodic job's last launch time changed.
    Launched(JobKey),
    /// An evaluation was created or changed.
    Eval(Arc<Evaluation>),
    /// A node was registered or changed.
    Node(Arc<Node>),
    /// A node was removed. Holds its last value.
    NodeRemoved(Arc<Node>),
    /// A node pool was created, changed or removed.
    NodePool { pool: Arc<NodePool>, deleted: bool },
    /// An allocation was created or changed.
    Alloc {
        alloc: Arc<Allocation>,
        /// The servers made the change, so the node's desired set differs.
        desired_changed: bool,
        /// The allocation has just released its resources.
        freed: bool,
    },
    /// An allocation was removed; its node's desired set differs.
    AllocRemoved(NodeId),
    /// A deployment was created or changed.
    Deployment(Arc<Deployment>),
    /// An object of access control was written or deleted.
    Acl { object: model::acl::Object, deleted: bool },
    /// A service was registered, changed or deregistered.
    Service { registration: Arc<ServiceRegistration>, deleted: bool },
    /// A CSI volume was registered, changed or removed.
    Volume { volume: Arc<Volume>, deleted: bool },
    /// A claim on a CSI volume or its attachment has changed on this node.
    VolumeUse { volume: Arc<Volume>, node: NodeId },
    /// A CSI plugin's instance on this node has come, changed or gone.
    Plugin { id: String, node: NodeId },
}
