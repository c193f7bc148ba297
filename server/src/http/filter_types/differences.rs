//! Where Nomad's stored types differ from the types derived from the API.
//!
//! A struct is named as in `derive::ROOTS`, or else by its Rust path with dots, as in the OpenAPI document.

/// A struct, some of its fields, and their Go type.
type TypedFields = (&'static str, &'static [&'static str], &'static str);

/// Fields that the API has and Nomad does not store. A filter that selects one is rejected.
pub(super) const API_ONLY: &[(&str, &[&str])] = &[
    ("Job", &["ConsulToken", "Migrate", "Reschedule", "VaultToken"]),
    ("Node", &["Drain"]),
    ("VariableMetadata", &["Items"]),
    ("api.allocations.PortMapping", &["HostNetwork"]),
    ("api.nodes.DrainStrategy", &["Deadline", "IgnoreSystemJobs"]),
    ("model.job.scaling.ScalingPolicy", &["Namespace"]),
    ("model.job.service.Service", &["CheckRestart"]),
    ("model.job.service.ServiceCheck", &["Advertise"]),
    ("model.job.ui.UiLink", &["URL"]),
];

/// Fields that Nomad stores and the API lacks. A filter sees the zero value unless the item's JSON has the field.
pub(super) const STORED_ONLY: &[TypedFields] = &[
    ("Allocation", &["SignedIdentities"], "map[string]string"),
    ("Evaluation", &["LeaderACL"], "string"),
    ("Node", &["Reserved", "Resources"], "any"),
    ("api.allocations.PortMapping", &["IgnoreCollision"], "bool"),
    ("api.allocations.task_state.TaskState", &["TaskHandle"], "any"),
    ("api.nodes.DrainStrategy", &["DrainSpec"], "DrainSpec"),
    ("model.job.ui.UiLink", &["Url"], "string"),
    ("DrainSpec", &["Deadline"], "time.Duration"),
    ("DrainSpec", &["IgnoreSystemJobs"], "bool"),
    ("VariableEncrypted", &["VariableData"], "VariableData"),
    ("VariableEncrypted", &["VariableMetadata"], "VariableMetadata"),
    ("VariableData", &["Data"], "[]uint8"),
    ("VariableData", &["KeyID"], "string"),
    ("time.Time", &["ext"], "int64"),
    ("time.Time", &["wall"], "uint64"),
];

/// Fields that Nomad stores with another type.
pub(super) const RETYPED: &[TypedFields] = &[
    // Times, which the API shows as strings.
    ("Evaluation", &["WaitUntil"], "time.Time"),
    ("api.allocations.Health", &["Timestamp"], "time.Time"),
    ("api.allocations.StatusChange", &["Time"], "time.Time"),
    ("api.allocations.task_state.TaskState", &["FinishedAt", "LastRestart", "StartedAt"], "time.Time"),
    ("api.deployments.GroupDeployment", &["RequireProgressBy"], "time.Time"),
    ("api.nodes.DrainStrategy", &["ForceDeadline", "StartedAt"], "time.Time"),
    ("api.nodes.Driver", &["UpdateTime"], "time.Time"),
    ("api.nodes.Event", &["Timestamp"], "time.Time"),
    ("api.nodes.LastDrain", &["StartedAt", "UpdatedAt"], "time.Time"),
    // Scalars that can be nil.
    ("api.allocations.Health", &["Healthy"], "*bool"),
    ("api.allocations.Transition", &["ForceReschedule", "NoShutdownDelay", "Reschedule"], "*bool"),
    ("api.allocations.Transition", &["Migrate", "MigrateDisablePlacement"], "*bool"),
    ("api.job.group.TaskGroup", &["MaxClientDisconnect", "StopAfterClientDisconnect"], "*time.Duration"),
    ("api.job.group.TaskGroup", &["MaxRunDuration", "ShutdownDelay"], "*time.Duration"),
    ("api.node_pools.PoolScheduler", &["MemoryOversubscriptionEnabled"], "*bool"),
    ("model.job.disconnect.Disconnect", &["Replace"], "*bool"),
    ("model.job.disconnect.Disconnect", &["StopOnClientAfter"], "*time.Duration"),
    ("model.job.template.Template", &["Gid", "Uid"], "*int"),
    ("model.job.template.WaitConfig", &["Max", "Min"], "*time.Duration"),
    // Structs that are never nil.
    ("Allocation", &["DesiredTransition"], "api.allocations.Transition"),
    ("Job", &["Update"], "api.job.block.Update"),
    // Signed integers, which can be compared with negative numbers.
    ("api.allocations.PortMapping", &["Value"], "int"),
    ("api.allocations.legacy.Port", &["Value"], "int"),
    ("api.evaluations.Metric", &["CoalescedFailures", "NodesInPool"], "int"),
    ("api.evaluations.Metric", &["NodesEvaluated", "NodesExhausted", "NodesFiltered"], "int"),
    ("api.evaluations.Metric", &["ClassExhausted", "DimensionExhausted"], "map[string]int"),
    ("api.evaluations.Metric", &["ClassFiltered", "ConstraintFiltered", "NodesAvailable"], "map[string]int"),
    ("api.nodes.resources.NodeResources", &["MaxDynamicPort", "MinDynamicPort"], "int"),
    // Values that the API encodes differently.
    ("Node", &["CSIControllerPlugins", "CSINodePlugins"], "map[string]any"),
    ("NodePool", &["Hash"], "[]uint8"),
    ("api.nodes.resources.NodeDevice", &["Attributes"], "map[string]any"),
    ("api.nodes.resources.NodeResources", &["Networks"], "[]*api.job.group.Network"),
    ("api.nodes.resources.NodeResources", &["Processors"], "any"),
    ("api.variables.VariableLock", &["LockDelay", "TTL"], "time.Duration"),
    // Integer widths, which show in Nomad's error messages.
    ("Evaluation", &["Wait"], "time.Duration"),
    ("HostVolume", &["CapacityBytes"], "int64"),
    ("Node", &["StatusUpdatedAt"], "int64"),
    ("api.allocations.Cpu", &["CpuShares"], "int64"),
    ("api.allocations.Memory", &["MemoryMB", "MemoryMaxMB"], "int64"),
    ("api.allocations.Rescheduled", &["Delay"], "time.Duration"),
    ("api.allocations.Shared", &["DiskMB"], "int64"),
    ("api.allocations.task_state.TaskEvent", &["DiskLimit", "StartDelay"], "int64"),
    ("api.allocations.task_state.TaskEvent", &["KillTimeout"], "time.Duration"),
    ("api.deployments.GroupDeployment", &["ProgressDeadline"], "time.Duration"),
    ("api.evaluations.Metric", &["AllocationTime"], "time.Duration"),
    ("api.nodes.resources.Disk", &["DiskMB"], "int64"),
    ("api.nodes.resources.Memory", &["MemoryMB"], "int64"),
    ("api.nodes.resources.NodeCpu", &["CpuShares"], "int64"),
    ("api.nodes.resources.NodeCpu", &["TotalCpuCores"], "uint16"),
    ("api.nodes.resources.ReservedCpu", &["CpuShares"], "int64"),
    ("model.job.affinity.Affinity", &["Weight"], "int8"),
    ("model.job.affinity.Spread", &["Weight"], "int8"),
    ("model.job.affinity.SpreadTarget", &["Percent"], "uint8"),
    ("model.job.scaling.ScalingPolicy", &["Max", "Min"], "int64"),
];
