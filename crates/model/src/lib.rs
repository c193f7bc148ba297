//! Drover's domain types and their pure logic: jobs, nodes, allocations, evaluations, deployments and plans.
//!
//! This crate depends on no protobuf, HTTP, tables or clock. All maps are ordered, because replicas must agree on
//! iteration order. Timestamps ending in `_ns` are nanoseconds since 1970. `create_index` and `modify_index` are the
//! state indexes of an object's first and last write.

pub mod acl;
pub mod alloc;
mod by_name;
pub mod codec;
pub mod condition;
pub mod cron;
pub mod csi;
pub mod deployment;
mod error_code;
pub mod eval;
pub mod feature_level;
pub mod go_duration;
pub mod id;
pub mod ingress;
pub mod injected_faults;
pub mod job;
mod keyword;
pub mod machine;
pub mod mesh;
pub mod metric;
pub mod name_rules;
pub mod namespace;
pub mod node;
pub mod node_pool;
pub mod openapi_schema;
pub mod operator;
pub mod plan;
pub mod quota;
mod rare;
pub mod region;
mod reported;
pub mod resources;
pub mod root_key;
pub mod sentinel;
pub mod service_registration;
pub mod shell;
pub mod takeover;
pub mod variable;
pub mod wire;

pub use alloc::{
    AllocUpdate, Allocation, ClientStatus, DesiredStatus, EventFacts, EventKind, TaskEvent, TaskRunState,
    TaskState,
};
pub use by_name::ByName;
pub use deployment::{Deployment, DeploymentStatus, DeploymentStatusUpdate, GroupDeployment};
pub use error_code::ErrorCode;
pub use eval::{EvalStatus, Evaluation, Trigger};
pub use feature_level::FeatureLevel;
pub use id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
pub use job::{Job, JobStatus, JobType, PeriodicConfig, PeriodicSchedule, Task, TaskGroup};
pub use metric::AllocMetric;
pub use namespace::Namespace;
pub use node::{DrainStrategy, LastDrain, Node, NodeStatus};
pub use node_pool::NodePool;
pub use operator::{AutopilotConfiguration, SchedulerConfiguration};
pub use plan::{Plan, PlanResult};
pub use quota::Quota;
pub use rare::Rare;
pub use reported::{Named, Reported};
pub use resources::AllocatedResources;
pub use root_key::RootKey;
pub use service_registration::ServiceRegistration;
pub use variable::Variable;

/// A map keyed by group name. Most jobs have one group, for which a B-tree node would be ten times too large.
pub type ByGroup<T> = litemap::LiteMap<String, T>;
