//! Where Nomad's stored types differ from the types derived from the API.
//!
//! A struct is named as in `derive::ROOTS`, or else like its schema in the OpenAPI document.

/// A struct, some of its fields, and their Go type.
pub type TypedFields = (&'static str, &'static [&'static str], &'static str);

/// Fields that the API has and Nomad does not store. A filter that selects one is rejected.
pub const API_ONLY: &[(&str, &[&str])] = &[
    ("Job", &["ConsulToken", "Migrate", "Reschedule", "VaultToken"]),
    ("Node", &["Drain"]),
    ("VariableMetadata", &["Items"]),
    ("PortMapping", &["HostNetwork"]),
    ("DrainStrategy", &["Deadline", "IgnoreSystemJobs"]),
    ("ScalingPolicy", &["Namespace"]),
    ("Service", &["CheckRestart"]),
    ("ServiceCheck", &["Advertise"]),
    ("UiLink", &["URL"]),
];

/// Fields that Nomad stores and the API lacks. A filter sees the zero value unless the item's JSON has the field.
pub const STORED_ONLY: &[TypedFields] = &[
    ("Allocation", &["SignedIdentities"], "map[string]string"),
    ("Evaluation", &["LeaderACL"], "string"),
    ("Node", &["Reserved", "Resources"], "any"),
    ("PortMapping", &["IgnoreCollision"], "bool"),
    ("TaskState", &["TaskHandle"], "any"),
    ("DrainStrategy", &["DrainSpec"], "DrainSpec"),
    ("UiLink", &["Url"], "string"),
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
pub const RETYPED: &[TypedFields] = &[
    // Times, which the API shows as strings.
    ("Evaluation", &["WaitUntil"], "time.Time"),
    ("AllocHealth", &["Timestamp"], "time.Time"),
    ("AllocStatusChange", &["Time"], "time.Time"),
    ("TaskState", &["FinishedAt", "LastRestart", "StartedAt"], "time.Time"),
    ("GroupDeployment", &["RequireProgressBy"], "time.Time"),
    ("DrainStrategy", &["ForceDeadline", "StartedAt"], "time.Time"),
    ("NodeDriver", &["UpdateTime"], "time.Time"),
    ("NodeEvent", &["Timestamp"], "time.Time"),
    ("LastDrain", &["StartedAt", "UpdatedAt"], "time.Time"),
    // Scalars that can be nil.
    ("AllocHealth", &["Healthy"], "*bool"),
    ("DesiredTransition", &["ForceReschedule", "NoShutdownDelay", "Reschedule"], "*bool"),
    ("DesiredTransition", &["Migrate", "MigrateDisablePlacement"], "*bool"),
    ("TaskGroup", &["MaxClientDisconnect", "StopAfterClientDisconnect"], "*time.Duration"),
    ("TaskGroup", &["MaxRunDuration", "ShutdownDelay"], "*time.Duration"),
    ("NodePoolScheduler", &["MemoryOversubscriptionEnabled"], "*bool"),
    ("Disconnect", &["Replace"], "*bool"),
    ("Disconnect", &["StopOnClientAfter"], "*time.Duration"),
    ("Template", &["Gid", "Uid"], "*int"),
    ("WaitConfig", &["Max", "Min"], "*time.Duration"),
    // Structs that are never nil.
    ("Allocation", &["DesiredTransition"], "DesiredTransition"),
    ("Job", &["Update"], "UpdateStrategy"),
    // Signed integers, which can be compared with negative numbers.
    ("PortMapping", &["Value"], "int"),
    ("LegacyPort", &["Value"], "int"),
    ("AllocMetric", &["CoalescedFailures", "NodesInPool"], "int"),
    ("AllocMetric", &["NodesEvaluated", "NodesExhausted", "NodesFiltered"], "int"),
    ("AllocMetric", &["ClassExhausted", "DimensionExhausted"], "map[string]int"),
    ("AllocMetric", &["ClassFiltered", "ConstraintFiltered", "NodesAvailable"], "map[string]int"),
    ("NodeResources", &["MaxDynamicPort", "MinDynamicPort"], "int"),
    // Values that the API encodes differently.
    ("Node", &["CSIControllerPlugins", "CSINodePlugins"], "map[string]any"),
    ("NodePool", &["Hash"], "[]uint8"),
    ("NodeDevice", &["Attributes"], "map[string]any"),
    ("NodeResources", &["Networks"], "[]*Network"),
    ("NodeResources", &["Processors"], "any"),
    ("VariableLock", &["LockDelay", "TTL"], "time.Duration"),
    // Integer widths, which show in Nomad's error messages.
    ("Evaluation", &["Wait"], "time.Duration"),
    ("HostVolume", &["CapacityBytes"], "int64"),
    ("Node", &["StatusUpdatedAt"], "int64"),
    ("AllocatedCpu", &["CpuShares"], "int64"),
    ("AllocatedMemory", &["MemoryMB", "MemoryMaxMB"], "int64"),
    ("RescheduleEvent", &["Delay"], "time.Duration"),
    ("AllocatedShared", &["DiskMB"], "int64"),
    ("TaskEvent", &["DiskLimit", "StartDelay"], "int64"),
    ("TaskEvent", &["KillTimeout"], "time.Duration"),
    ("GroupDeployment", &["ProgressDeadline"], "time.Duration"),
    ("AllocMetric", &["AllocationTime"], "time.Duration"),
    ("NodeDisk", &["DiskMB"], "int64"),
    ("NodeMemory", &["MemoryMB"], "int64"),
    ("NodeCpu", &["CpuShares"], "int64"),
    ("NodeCpu", &["TotalCpuCores"], "uint16"),
    ("ReservedCpu", &["CpuShares"], "int64"),
    ("Affinity", &["Weight"], "int8"),
    ("Spread", &["Weight"], "int8"),
    ("SpreadTarget", &["Percent"], "uint8"),
    ("ScalingPolicy", &["Max", "Min"], "int64"),
];
