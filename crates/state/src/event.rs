//! The events that `apply` emits for controllers, agent sessions and the event stream.

mod cause;

use std::sync::Arc;

use model::condition::{Conditions, Subject};
use model::csi::Volume;
use model::id::{JobKey, NodeId};
use model::node::DynamicVolume;
use model::{Allocation, Deployment, Evaluation, Job, Node, NodePool, ServiceRegistration, Variable};

pub use cause::Cause;

/// A change. An event carries the new object, or the last value of a removed one, so readers need no lookup.
#[derive(Debug, Clone)]
pub enum Event {
    /// A leader took over.
    Tenure(u64),
    /// What kind of command has made the events before this one. It ends the events of each command that has any.
    Cause(Cause),
    /// A job was registered or changed.
    Job { key: JobKey, job: Arc<Job> },
    /// A job was purged or collected.
    JobRemoved { key: JobKey, job: Arc<Job> },
    /// A periodic job's last launch time changed.
    Launched(JobKey),
    /// An evaluation was created or changed.
    Eval(Arc<Evaluation>),
    /// A node was registered or changed.
    Node(Arc<Node>),
    /// A node was removed.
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
    AllocRemoved(Arc<Allocation>),
    /// A deployment was created or changed.
    Deployment(Arc<Deployment>),
    /// A deployment that had ended was removed.
    DeploymentRemoved(Arc<Deployment>),
    /// A variable was written or deleted, or its lock has changed.
    Variable { variable: Arc<Variable>, deleted: bool },
    /// A dynamic host volume has come, changed or gone.
    HostVolume { volume: Box<DynamicVolume>, deleted: bool },
    /// An object of access control was written or deleted.
    Acl { object: model::acl::Object, deleted: bool },
    /// A service was registered, changed or deregistered.
    Service { registration: Arc<ServiceRegistration>, deleted: bool },
    /// A CSI volume was registered, changed or removed.
    Volume { volume: Arc<Volume>, deleted: bool },
    /// A claim on a CSI volume or its attachment has changed on this node.
    VolumeUse { volume: Arc<Volume>, node: NodeId },
    /// Something has begun or ceased to need attention, or does so for another reason.
    Condition { subject: Box<Subject>, condition: Arc<Conditions>, deleted: bool },
    /// A CSI plugin's instance on this node has come, changed or gone.
    Plugin { id: String, node: NodeId },
}
