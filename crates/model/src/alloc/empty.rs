//! The default allocation, from which decoding starts.

use std::sync::{Arc, LazyLock};

use super::{Allocation, ClientStatus, DesiredStatus, DesiredTransition};
use crate::id::{AllocId, DeploymentId, EvalId, NodeId};
use crate::{AllocatedResources, ByName, Job};

/// A derived default would give each decoded allocation an empty job of its own, which doubles the memory of a start.
static NO_JOB: LazyLock<Arc<Job>> = LazyLock::new(Arc::default);

impl Default for Allocation {
    fn default() -> Self {
        Allocation {
            id: AllocId::default(),
            eval_id: EvalId::default(),
            name: String::new(),
            node_id: NodeId::default(),
            node_name: String::new(),
            namespace: String::new(),
            job_id: String::new(),
            job_create_index: 0,
            job_version: 0,
            job: Arc::clone(&NO_JOB),
            task_group: String::new(),
            resources: AllocatedResources::default(),
            desired_status: DesiredStatus::default(),
            desired_description: Box::default(),
            desired_transition: DesiredTransition::default(),
            leaving: None,
            client_status: ClientStatus::default(),
            client_description: Box::default(),
            task_states: ByName::default(),
            network_address: None,
            deployment_id: DeploymentId::default(),
            deployment_status: None,
            previous_allocation: AllocId::default(),
            next_allocation: AllocId::default(),
            awaits: crate::Rare::EMPTY,
            follow_up_eval: EvalId::default(),
            reschedule_events: crate::Rare::EMPTY,
            preempted_allocations: crate::Rare::EMPTY,
            preempted_by: AllocId::default(),
            status_changes: crate::Rare::EMPTY,
            pacing: None,
            files: None,
            create_index: 0,
            modify_index: 0,
            alloc_modify_index: 0,
            create_time_ns: 0,
            modify_time_ns: 0,
            trace: Box::default(),
        }
    }
}
