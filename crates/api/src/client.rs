//! Types of the client API (`/v1/client`).

use std::collections::BTreeMap;

use crate::shape::shape;

shape! {
    /// Sends a signal to the tasks of an allocation.
    AllocSignalRequest {
        /// The name of the signal, such as `SIGHUP`. As in Nomad, an unknown name sends `SIGINT`.
        "Signal" signal: String,
        /// The task that gets it. Without one, all running tasks do.
        "Task" task: String,
    }
    /// Restarts tasks of an allocation.
    AllocRestartRequest {
        /// If true, tasks that have ended, such as prestart tasks, run again too.
        "AllTasks" all_tasks: bool,
        /// The task to restart. Without one, all running tasks restart.
        "TaskName" task_name: String,
    }
    /// Changes a node's metadata. `null` removes a key.
    NodeMetaApplyRequest {
        /// The keys to set or remove.
        "Meta" meta: Option<BTreeMap<String, Option<String>>>,
        /// The id of the node. Without one, it is the agent's own.
        "NodeID" node_id: String,
    }
    /// The claims of a node's identity, without its signature.
    NodeIdentity {
        /// The claims by name.
        "Claims" claims: BTreeMap<String, serde_json::Value>,
    }
    /// What a node says about an allocation's templates with `change_mode = "rolling"`.
    AllocTemplates {
        /// True if a change may still restart a task.
        "Pending" pending: bool,
        /// True if a template cannot be rendered with the present data. Its task runs on with the former text.
        "LacksData" lacks_data: bool,
    }
    /// The node whose identity is renewed.
    NodeIdentityRenewRequest like NodeMetaApplyRequest { "NodeID" node_id: String }
    /// The result of stopping an allocation.
    AllocStopResponse { "EvalID" eval_id: String, "Index" index: u64 }
}

shape! {
    /// A success that has nothing to tell.
    Done as "EmptyResponse" {
        /// Always 0.
        "Index" index: u64,
    }
    /// A node's metadata: static, dynamic and merged.
    NodeMeta as "NodeMetadata" {
        /// What was set through the API. Null marks a removed key.
        "Dynamic" dynamic: BTreeMap<String, Option<String>>,
        /// What is in force.
        "Meta" meta: BTreeMap<String, String>,
        /// What the agent's configuration sets.
        "Static" fixed: BTreeMap<String, String>,
    }
    /// A file or directory.
    FileInfo {
        /// The media type of a file, in the response of `stat`.
        "ContentType" content_type: String = empty,
        /// The type and permissions, as `ls -l` prints them.
        "FileMode" file_mode: String,
        /// True for a directory.
        "IsDir" is_dir: bool,
        /// When it was last changed, in RFC 3339.
        "ModTime" modified: String,
        /// Its name.
        "Name" name: String,
        /// Its size, in bytes.
        "Size" size: i64,
    }
    /// A chunk of a file or log. An empty frame is a heartbeat.
    Frame as "StreamFrame" {
        /// The bytes, in base64.
        "Data" data: Option<String> = empty,
        /// The file that they come from.
        "File" file: String = empty,
        /// Says that the file was truncated or deleted.
        "FileEvent" file_event: String = empty,
        /// The position in the file, in bytes.
        "Offset" offset: u64 = empty,
    }
    /// The latest result of a check.
    CheckStatus {
        /// The name of the check.
        "Check" check: String,
        /// The group that the check belongs to.
        "Group" group: String,
        /// The id of the check.
        "ID" id: String,
        /// `healthiness`, or `readiness` for a check that deployments ignore.
        "Mode" mode: String,
        /// What the check saw.
        "Output" output: String,
        /// The name of the service.
        "Service" service: String,
        /// `pending`, `success` or `failure`.
        "Status" status: String,
        /// The status of the response to an `http` check.
        "StatusCode" status_code: i64 = empty,
        /// The task that the check belongs to, if any.
        "Task" task: String = empty,
        /// When the check ran, in seconds since 1970.
        "Timestamp" timestamp: i64,
    }
    /// What was used at one time.
    UsageSample {
        /// Memory, in bytes.
        "Memory" memory: u64,
        /// The time, in nanoseconds since 1970.
        "Timestamp" timestamp: i64,
        /// The mean CPU use since the sample before, in MHz.
        "TotalTicks" total_ticks: f64,
    }
    /// The resources that an allocation uses.
    AllocUsage {
        /// With `history=true`, samples of the last hour.
        "History" history: Option<Vec<UsageSample>> = empty,
        /// The sum over its tasks.
        "ResourceUsage" resource_usage: Usage,
        /// The use of each task, by its name.
        "Tasks" tasks: BTreeMap<String, TaskUsage>,
        /// When it was measured, in nanoseconds since 1970.
        "Timestamp" timestamp: i64,
    }
    /// The resources that a task uses.
    TaskUsage like AllocUsage {
        /// The use of each process, by its id, where the driver knows it.
        "Pids" pids: BTreeMap<String, Usage>,
        /// The use of the whole task.
        "ResourceUsage" resource_usage: Usage,
        "Timestamp" timestamp: i64,
    }
    /// CPU time and memory in use.
    Usage as "ResourceUsage" {
        /// The CPU time.
        "CpuStats" cpu: CpuUsage,
        /// Always empty.
        "DeviceStats" devices: Vec<()>,
        /// The memory.
        "MemoryStats" memory: MemoryUsage,
    }
    /// CPU time in use.
    CpuUsage {
        /// The names of the figures that the driver measures. The others are 0.
        "Measured" measured: Option<Vec<String>>,
        /// The use, in percent of one core.
        "Percent" percent: f64,
        /// The part spent in the kernel, in percent of one core.
        "SystemMode" system_mode: f64,
        /// In how many periods the limit held the task back.
        "ThrottledPeriods" throttled_periods: u64,
        /// How long the limit held the task back, in nanoseconds.
        "ThrottledTime" throttled_time: u64,
        /// The use, in MHz.
        "TotalTicks" total_ticks: f64,
        /// The part spent outside the kernel, in percent of one core.
        "UserMode" user_mode: f64,
    }
    /// Memory in use.
    MemoryUsage like CpuUsage {
        /// The page cache, in bytes.
        "Cache" cache: u64,
        /// The most kernel memory so far, in bytes.
        "KernelMaxUsage" kernel_max_usage: u64,
        /// Kernel memory, in bytes.
        "KernelUsage" kernel_usage: u64,
        /// Mapped files, in bytes.
        "MappedFile" mapped_file: u64,
        /// The most memory so far, in bytes.
        "MaxUsage" max_usage: u64,
        "Measured" measured: Option<Vec<String>>,
        /// Resident memory, in bytes.
        "RSS" rss: u64,
        /// Swap space, in bytes.
        "Swap" swap: u64,
        /// All memory, in bytes.
        "Usage" usage: u64,
    }
    /// The resources in use on a node.
    HostStats like AllocUsage {
        /// The file system that holds the allocations.
        "AllocDirStats" alloc_dir: DiskStats,
        /// The use of each CPU.
        "CPU" cpu: Vec<CpuStats>,
        /// The use of all CPUs, in MHz.
        "CPUTicksConsumed" ticks: f64,
        /// Always empty.
        "DeviceStats" devices: Vec<()>,
        /// The use of each file system.
        "DiskStats" disks: Vec<DiskStats>,
        "History" history: Option<Vec<UsageSample>> = empty,
        /// The machine's memory.
        "Memory" memory: HostMemory,
        "Timestamp" timestamp: i64,
        /// The time since the machine started, in seconds.
        "Uptime" uptime: u64,
    }
    /// The memory of a machine.
    HostMemory {
        /// What programs could still get, in bytes.
        "Available" available: u64,
        /// What is not used at all, in bytes.
        "Free" free: u64,
        /// All memory, in bytes.
        "Total" total: u64,
        /// What is in use, in bytes.
        "Used" used: u64,
    }
    /// The use of one CPU.
    CpuStats as "HostCpuStats" {
        /// The name of the CPU.
        "CPU" cpu: String,
        /// The idle time, in percent.
        "Idle" idle: f64,
        /// The time in the kernel, in percent.
        "System" system: f64,
        /// The busy time, in percent.
        "TotalPercent" total_percent: f64,
        /// The use, in MHz.
        "TotalTicks" total_ticks: f64,
        /// The time outside the kernel, in percent.
        "User" user: f64,
    }
    /// The use of one file system.
    DiskStats as "HostDiskStats" {
        /// The free space, in bytes.
        "Available" available: u64,
        /// The device that holds it.
        "Device" device: String,
        /// The inodes in use, in percent.
        "InodesUsedPercent" inodes_used_percent: f64,
        /// Where it is mounted.
        "Mountpoint" mountpoint: String,
        /// Its size, in bytes.
        "Size" size: u64,
        /// The space in use, in bytes.
        "Used" used: u64,
        /// The space in use, in percent.
        "UsedPercent" used_percent: f64,
    }
}
