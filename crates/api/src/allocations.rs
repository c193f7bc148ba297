//! Types of the allocations API.

pub mod legacy;
pub mod task_state;

use std::collections::BTreeMap;

use model::job::Dns;
use model::job::defaults::DEFAULT_PORT_NETWORK;
use model::{ClientStatus, DesiredStatus, Reported};
use serde_json::{Value, json};
use sorting::Inserted;

use crate::evaluations::Metric;
use crate::job::Job;
use crate::shape::shape;
use crate::time::rfc3339;

pub use task_state::{TaskEvent, TaskState};

shape! {
    /// An allocation in a list.
    AllocStub like Allocation {
        /// What is reserved for the allocation, if the request has `resources=true`.
        "AllocatedResources" allocated_resources: Option<Allocated> = empty,
        "ClientDescription" client_description: String,
        "ClientStatus" client_status: Reported<ClientStatus>,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        "DeploymentStatus" deployment_status: Option<Health>,
        "DesiredDescription" desired_description: String,
        "DesiredStatus" desired_status: Reported<DesiredStatus>,
        "DesiredTransition" desired_transition: Transition,
        "EvalID" eval_id: String,
        "FollowupEvalID" followup_eval_id: String,
        "ID" id: String,
        "JobID" job_id: String,
        /// The type of the job.
        "JobType" job_type: String,
        "JobVersion" job_version: u64,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Name" name: String,
        "Namespace" namespace: String,
        "NextAllocation" next_allocation: String,
        "NodeID" node_id: String,
        "NodeName" node_name: String,
        "PreemptedAllocations" preempted_allocations: Option<Vec<String>>,
        "PreemptedByAllocation" preempted_by_allocation: String,
        "PreviousAllocation" previous_allocation: String,
        "RescheduleTracker" reschedule_tracker: Option<Tracker>,
        "TaskGroup" task_group: String,
        "TaskStates" task_states: Option<BTreeMap<String, TaskState>>,
    }
    /// The reschedule history of an allocation.
    Tracker as "RescheduleTracker" {
        /// The failures that led to this allocation, oldest first.
        "Events" events: Vec<Rescheduled>,
        /// Always `ok`.
        "LastReschedule" last_reschedule: String,
    }
    /// One replacement of a failed allocation.
    Rescheduled as "RescheduleEvent" {
        /// How long the servers waited before it, in nanoseconds.
        "Delay" delay: i64,
        /// The allocation that failed.
        "PrevAllocID" prev_alloc_id: String,
        /// The node of the allocation that failed.
        "PrevNodeID" prev_node_id: String,
        /// When it was replaced, in nanoseconds since 1970.
        "RescheduleTime" reschedule_time: i64,
    }
    /// A client status change made by the servers.
    StatusChange as "AllocStatusChange" {
        /// Always `ClientStatus`.
        "Field" field: String,
        /// When the status changed, in RFC 3339.
        "Time" time: String,
        /// The new status.
        "Value" value: String,
    }
    /// What the scheduler has been asked to do with an allocation.
    Transition as "DesiredTransition" {
        /// True if it is to be replaced whatever its reschedule policy says.
        "ForceReschedule" force_reschedule: Option<bool>,
        /// True if it is to be stopped and replaced, as in a drain.
        "Migrate" migrate: Option<bool>,
        /// True if that migration is to place no replacement.
        "MigrateDisablePlacement" migrate_disable_placement: Option<bool>,
        /// True if its tasks are to stop without their shutdown delays.
        "NoShutdownDelay" no_shutdown_delay: Option<bool>,
        /// True if it is to be replaced as a failed allocation is.
        "Reschedule" reschedule: Option<bool>,
    }
    /// The health of an allocation in a deployment.
    Health as "AllocHealth" {
        /// True for a canary that has not been promoted.
        "Canary" canary: bool,
        /// The verdict, or null while there is none.
        "Healthy" healthy: Option<bool>,
        "ModifyIndex" modify_index: u64,
        /// When the verdict was given, in RFC 3339.
        "Timestamp" timestamp: String,
    }
    /// One instance of a task group on one node. Empty fields are omitted.
    Allocation {
        /// The index at which the servers last changed what the node should do.
        "AllocModifyIndex" alloc_modify_index: u64 = empty,
        /// The changes of `ClientStatus` that the servers made, as when the node was lost.
        "AllocStates" alloc_states: Option<Vec<StatusChange>> = empty,
        /// What is reserved for the allocation.
        "AllocatedResources" allocated_resources: Allocated,
        /// The reason for `ClientStatus`, in words.
        "ClientDescription" client_description: String = empty,
        /// What the allocation does: `pending`, `running`, `complete`, `failed`, `lost` or `unknown`.
        "ClientStatus" client_status: Reported<ClientStatus> = empty,
        "CreateIndex" create_index: u64 = empty,
        "CreateTime" create_time: i64 = empty,
        /// The deployment that the allocation belongs to, if any.
        "DeploymentID" deployment_id: String = empty,
        /// Its health, once it has a verdict or if it is a canary.
        "DeploymentStatus" deployment_status: Option<Health> = empty,
        /// The reason for `DesiredStatus`, in words.
        "DesiredDescription" desired_description: String = empty,
        /// What the servers want: `run`, `stop` or `evict`.
        "DesiredStatus" desired_status: Reported<DesiredStatus> = empty,
        /// What the scheduler has been asked to do with the allocation.
        "DesiredTransition" desired_transition: Option<Transition> = empty,
        /// The evaluation that placed or last updated the allocation.
        "EvalID" eval_id: String = empty,
        /// The evaluation that will replace the allocation after a delay, if any.
        "FollowupEvalID" followup_eval_id: String = empty,
        /// The id of the allocation.
        "ID" id: String = empty,
        /// The version of the job that the allocation runs.
        "Job" job: Option<Job> = empty,
        "JobID" job_id: String = empty,
        /// How the scheduler chose the node.
        "Metrics" metrics: Option<Metric> = empty,
        "ModifyIndex" modify_index: u64 = empty,
        "ModifyTime" modify_time: i64 = empty,
        /// The job, the group and the allocation's index, as in `web.app[0]`. A replacement has the same name.
        "Name" name: String = empty,
        "Namespace" namespace: String = empty,
        /// Present for Nomad's clients once the tasks have a state. Its fields are empty.
        "NetworkStatus" network_status: Option<NetworkStatus> = empty,
        /// The allocation that replaced this one, if any.
        "NextAllocation" next_allocation: String = empty,
        "NodeID" node_id: String = empty,
        "NodeName" node_name: String = empty,
        /// The allocations that were evicted to free capacity for this one.
        "PreemptedAllocations" preempted_allocations: Option<Vec<String>> = empty,
        /// The allocation for which this one was evicted, if any.
        "PreemptedByAllocation" preempted_by_allocation: String = empty,
        /// The allocation that this one replaced, if any.
        "PreviousAllocation" previous_allocation: String = empty,
        /// The failures that led to this allocation.
        "RescheduleTracker" reschedule_tracker: Option<Tracker> = empty,
        /// The sum of `AllocatedResources`, in an older form.
        "Resources" resources: Option<legacy::Resources> = empty,
        /// The shared part of `AllocatedResources`, in an older form.
        "SharedResources" shared_resources: Option<legacy::Resources> = empty,
        /// The root key that signs the allocation's identities.
        "SigningKeyID" signing_key_id: String = empty,
        /// The name of the task group.
        "TaskGroup" task_group: String = empty,
        /// The tasks' parts of `AllocatedResources`, in an older form.
        "TaskResources" task_resources: BTreeMap<String, legacy::Resources> = empty,
        /// The state of each task, by its name.
        "TaskStates" task_states: Option<BTreeMap<String, TaskState>> = empty,
    }
    /// The network shared by an allocation's tasks. An allocation in host mode has none.
    NetworkStatus {
        /// The IPv4 address in that network.
        "Address" address: String,
        /// The IPv6 address in that network.
        "AddressIPv6" address_ipv6: String,
        /// The resolver settings of that network.
        "DNS" dns: Option<Value> as Option<Dns>,
        /// The name of the interface in that network.
        "InterfaceName" interface_name: String,
    }
    /// The resources assigned to an allocation.
    Allocated as "AllocatedResources" {
        /// What the tasks share.
        "Shared" shared: Shared,
        /// The lifecycle of each task, by its name. It is null for a main task.
        "TaskLifecycles" task_lifecycles: BTreeMap<String, Option<Value>> as BTreeMap<String, Option<Lifecycle>>,
        /// What each task has, by its name.
        "Tasks" tasks: BTreeMap<String, AllocatedTask>,
    }
    /// The resources assigned to a task.
    AllocatedTask {
        /// Its CPU time and cores.
        "Cpu" cpu: Cpu,
        /// Its devices.
        "Devices" devices: Option<Vec<AllocatedDevice>>,
        /// Its memory.
        "Memory" memory: Memory,
        /// Always null. Ports belong to the allocation.
        "Networks" networks: Option<Vec<Value>> as Option<Vec<legacy::Network>>,
    }
    /// Devices of one kind that a task has.
    AllocatedDevice like crate::nodes::resources::NodeDevice {
        /// The ids of the single devices.
        "DeviceIDs" device_ids: Vec<String>,
        "Name" name: String,
        "Type" kind: String,
        "Vendor" vendor: String,
    }
    /// When a task runs relative to the main tasks.
    Lifecycle as "AllocatedLifecycle" {
        /// `prestart`, `poststart` or `poststop`.
        "Hook" hook: String,
        /// True if the task runs for as long as the main tasks.
        "Sidecar" sidecar: bool,
    }
    /// CPU of a task.
    Cpu as "AllocatedCpu" {
        /// CPU time, in MHz.
        "CpuShares" cpu_shares: i64,
        /// The numbers of the cores that only this task uses.
        "ReservedCores" reserved_cores: Option<Vec<u16>>,
    }
    /// Memory of a task.
    Memory as "AllocatedMemory" {
        /// The memory that is reserved, in MiB.
        "MemoryMB" memory_mb: i64,
        /// The most memory that the task may use, in MiB. With 0, it is `MemoryMB`.
        "MemoryMaxMB" memory_max_mb: i64,
    }
    /// The resources shared by an allocation's tasks.
    Shared as "AllocatedShared" {
        /// Disk space, in MiB.
        "DiskMB" disk_mb: i64,
        /// The ports by address, in an older form.
        "Networks" networks: Option<Vec<Value>> as Option<Vec<legacy::Network>>,
        /// The ports.
        "Ports" ports: Option<Vec<PortMapping>>,
    }
    /// A port that an allocation holds on its node.
    PortMapping {
        /// The node's address for the port.
        "HostIP" host_ip: String,
        /// Always `default`.
        "HostNetwork" host_network: String,
        /// The label of the port in the job.
        "Label" label: String,
        /// The port inside the allocation's network to which it is forwarded, as the job gives it.
        "To" to: i64,
        /// The number on the node.
        "Value" value: u16,
    }
}

impl From<&model::Allocation> for AllocStub {
    fn from(alloc: &model::Allocation) -> Self {
        AllocStub {
            id: alloc.id.text(),
            eval_id: alloc.eval_id.text(),
            name: alloc.name.clone(),
            namespace: alloc.namespace.clone(),
            node_id: alloc.node_id.text(),
            node_name: alloc.node_name.clone(),
            job_id: alloc.job_id.clone(),
            job_type: alloc.job.kind.to_string(),
            job_version: alloc.job_version,
            task_group: alloc.task_group.clone(),
            desired_status: alloc.desired_status.into(),
            desired_description: alloc.desired_description.to_string(),
            desired_transition: Transition::from(&alloc.desired_transition),
            client_status: alloc.client_status.into(),
            client_description: alloc.status_description().to_owned(),
            task_states: task_states(alloc),
            deployment_status: health(alloc),
            followup_eval_id: alloc.follow_up_eval.text(),
            next_allocation: alloc.next_allocation.text(),
            previous_allocation: alloc.previous_allocation.text(),
            preempted_allocations: preempted(alloc),
            preempted_by_allocation: alloc.preempted_by.text(),
            reschedule_tracker: tracker(alloc),
            create_index: alloc.create_index,
            modify_index: alloc.modify_index,
            create_time: alloc.create_time_ns,
            modify_time: alloc.modify_time_ns,
            ..AllocStub::default()
        }
    }
}

impl AllocStub {
    /// `resources` includes the allocated resources and `states` the task states.
    pub fn new(alloc: &model::Allocation, resources: bool, states: bool) -> Self {
        let mut stub = AllocStub::from(alloc);
        stub.allocated_resources = resources.then(|| Allocated::from(alloc));
        if !states {
            stub.task_states = None;
        }
        stub
    }
}

impl From<&model::Allocation> for Allocation {
    fn from(alloc: &model::Allocation) -> Self {
        Allocation { job: Some(Job::from(&*alloc.job)), ..Allocation::without_job(alloc) }
    }
}

impl Allocation {
    /// Converts an allocation without its job, which is the largest part.
    pub fn without_job(alloc: &model::Allocation) -> Self {
        Allocation {
            id: alloc.id.text(),
            namespace: alloc.namespace.clone(),
            eval_id: alloc.eval_id.text(),
            name: alloc.name.clone(),
            node_id: alloc.node_id.text(),
            node_name: alloc.node_name.clone(),
            job_id: alloc.job_id.clone(),
            job: None,
            task_group: alloc.task_group.clone(),
            allocated_resources: Allocated::from(alloc),
            resources: Some(legacy::of_alloc(alloc)),
            shared_resources: Some(legacy::shared(alloc)),
            task_resources: legacy::by_task(alloc),
            network_status: (!alloc.task_states.is_empty()).then(|| network_status(alloc)),
            desired_status: alloc.desired_status.into(),
            desired_description: alloc.desired_description.to_string(),
            desired_transition: Some(Transition::from(&alloc.desired_transition))
                .filter(|transition| *transition != Transition::default()),
            client_status: alloc.client_status.into(),
            client_description: alloc.status_description().to_owned(),
            task_states: task_states(alloc),
            deployment_id: alloc.deployment_id.text(),
            deployment_status: health(alloc),
            previous_allocation: alloc.previous_allocation.text(),
            next_allocation: alloc.next_allocation.text(),
            followup_eval_id: alloc.follow_up_eval.text(),
            preempted_allocations: preempted(alloc),
            preempted_by_allocation: alloc.preempted_by.text(),
            reschedule_tracker: tracker(alloc),
            alloc_states: status_changes(alloc),
            create_index: alloc.create_index,
            modify_index: alloc.modify_index,
            alloc_modify_index: alloc.alloc_modify_index,
            create_time: alloc.create_time_ns,
            modify_time: alloc.modify_time_ns,
            ..Allocation::default()
        }
    }
}

impl From<&model::alloc::DesiredTransition> for Transition {
    fn from(transition: &model::alloc::DesiredTransition) -> Self {
        Transition {
            force_reschedule: transition.force_reschedule,
            migrate: transition.migrate,
            migrate_disable_placement: transition.migrate_disable_placement,
            no_shutdown_delay: transition.no_shutdown_delay,
            reschedule: transition.reschedule,
        }
    }
}

impl From<&model::Allocation> for Allocated {
    fn from(alloc: &model::Allocation) -> Self {
        let resources = &alloc.resources;
        let device = |device: &model::resources::AllocatedDevice| AllocatedDevice {
            device_ids: device.device_ids.clone(),
            name: device.name.clone(),
            kind: device.kind.clone(),
            vendor: device.vendor.clone(),
        };
        let task = |given: &model::resources::TaskResources| AllocatedTask {
            cpu: Cpu {
                cpu_shares: given.cpu_shares,
                reserved_cores: (!given.cores.is_empty()).then(|| given.cores.clone()),
            },
            devices: (!given.devices.is_empty()).then(|| given.devices.iter().map(device).collect()),
            memory: Memory { memory_mb: given.memory_mb, memory_max_mb: given.memory_max_mb },
            ..AllocatedTask::default()
        };
        let port = |port: &model::resources::AllocatedPort| PortMapping {
            label: port.label.clone(),
            value: port.value,
            to: port.to,
            host_ip: port.host_ip.clone(),
            host_network: DEFAULT_PORT_NETWORK.to_owned(),
        };
        let tasks = alloc.group().map(|group| group.tasks.as_slice()).unwrap_or_default();
        let lifecycle = |name: &String| {
            let lifecycle = tasks.iter().find(|task| task.name == *name)?.lifecycle.as_ref()?;
            Some(json!({ "Hook": lifecycle.hook, "Sidecar": lifecycle.sidecar }))
        };
        Allocated {
            tasks: resources.tasks.iter().map(|(name, given)| (name.clone(), task(given))).inserted(),
            task_lifecycles: resources.tasks.keys().map(|name| (name.clone(), lifecycle(name))).inserted(),
            shared: Shared {
                disk_mb: resources.disk_mb,
                networks: legacy::networks(alloc),
                ports: (!resources.ports.is_empty()).then(|| resources.ports.iter().map(port).collect()),
            },
        }
    }
}

fn task_states(alloc: &model::Allocation) -> Option<BTreeMap<String, TaskState>> {
    let states = alloc.task_states.iter().map(|(task, state)| (task.clone(), TaskState::from(state)));
    (!alloc.task_states.is_empty()).then(|| states.inserted())
}

fn preempted(alloc: &model::Allocation) -> Option<Vec<String>> {
    let ids = &alloc.preempted_allocations;
    (!ids.is_empty()).then(|| ids.iter().map(|id| id.text()).collect())
}

fn tracker(alloc: &model::Allocation) -> Option<Tracker> {
    let event = |event: &model::alloc::RescheduleEvent| Rescheduled {
        delay: event.delay_ns,
        prev_alloc_id: event.previous_alloc.text(),
        prev_node_id: event.previous_node.text(),
        reschedule_time: event.time_ns,
    };
    let events = &alloc.reschedule_events;
    (!events.is_empty())
        .then(|| Tracker { events: events.iter().map(event).collect(), last_reschedule: "ok".to_owned() })
}

fn status_changes(alloc: &model::Allocation) -> Option<Vec<StatusChange>> {
    let change = |change: &model::alloc::StatusChange| StatusChange {
        field: "ClientStatus".to_owned(),
        value: change.status.as_str().to_owned(),
        time: rfc3339(change.time_ns),
    };
    let changes = &alloc.status_changes;
    (!changes.is_empty()).then(|| changes.iter().map(change).collect())
}

fn health(alloc: &model::Allocation) -> Option<Health> {
    let status = alloc.deployment_status?;
    // Nomad omits the status unless health is decided or the allocation is a canary.
    (status.healthy.is_some() || status.canary).then(|| Health {
        healthy: status.healthy,
        timestamp: rfc3339(status.timestamp_ns),
        canary: status.canary,
        modify_index: status.modify_index,
    })
}

fn network_status(alloc: &model::Allocation) -> NetworkStatus {
    let Some(address) = alloc.network_address.as_deref() else { return NetworkStatus::default() };
    NetworkStatus {
        address: address.to_string(),
        address_ipv6: if address.is_ipv6() { address.to_string() } else { String::new() },
        // The agent asks Docker and the CNI plugins for this name.
        interface_name: "eth0".to_owned(),
        ..NetworkStatus::default()
    }
}
