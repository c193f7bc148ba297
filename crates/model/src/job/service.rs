//! Services that a group or task registers.

use super::{Connect, ServiceProvider, WorkloadIdentity};
use crate::job::{AddressMode, CheckKind, OnUpdate};
use crate::wire::{Dict, List, Map, Ns, wire};

wire! {
    /// A service that a running allocation registers.
    Service {
        /// An address to register instead of the one that `AddressMode` chooses.
        "Address" address: String,
        /// Whose address is registered: `host` (the node's), `alloc` (that of the group's network), `driver` (the
        /// container's) or `auto`.
        "AddressMode" address_mode: AddressMode,
        /// Replaces `Meta` while the allocation is a canary.
        "CanaryMeta" canary_meta: Dict,
        /// Replaces `Tags` while the allocation is a canary.
        "CanaryTags" canary_tags: List<String>,
        /// When failing checks restart the task. It applies to every check of the service.
        "CheckRestart" check_restart: Option<CheckRestart> = empty,
        /// The checks that decide whether an instance is healthy.
        "Checks" checks: List<ServiceCheck>,
        /// The Consul cluster. Only `default` is supported.
        "Cluster" cluster: String,
        /// Puts the service of a group into the service mesh.
        "Connect" connect: Option<Connect>,
        /// If true, the agent leaves tags alone that others have changed in Consul.
        "EnableTagOverride" enable_tag_override: bool,
        /// The identity with which the service logs in to Consul.
        "Identity" identity: Option<WorkloadIdentity>,
        /// Has no effect.
        "Kind" kind: String,
        /// Metadata that is registered with the service.
        "Meta" meta: Dict,
        /// The name by which others find the service. For the service of a task, the default ends in the task's name.
        "Name" name: String,
        /// The namespace of the registration. The servers set it.
        "Namespace" namespace: String,
        /// How the checks count in a deployment: `require_healthy`, `ignore_warnings` or `ignore`.
        "OnUpdate" on_update: OnUpdate,
        /// The label of the port to register, or a number.
        "PortLabel" port_label: String,
        /// `nomad` or `consul`. Drover keeps both kinds in its own catalog, and also registers the second with Consul
        /// if one is configured.
        "Provider" provider: ServiceProvider,
        /// Further addresses by name, such as `wan`.
        "TaggedAddresses" tagged_addresses: Dict,
        /// Tags that are registered with the service.
        "Tags" tags: List<String>,
        /// The task that a service of a group belongs to.
        "TaskName" task_name: String,
        /// The weights of an instance, for programs that balance load.
        "Weights" weights: Option<ServiceWeights>,
    }
    /// A test that the node repeats to learn whether an instance of a service is healthy.
    ServiceCheck {
        /// Whose address is checked: `host` or empty (the node's), `alloc` or `driver`.
        "AddressMode" address_mode: AddressMode,
        /// Has no effect.
        "Advertise" advertise: String,
        /// The arguments of a `script` check.
        "Args" args: List<String>,
        /// The body of the request of an `http` check.
        "Body" body: String,
        /// When failures of this check restart the task.
        "CheckRestart" check_restart: Option<CheckRestart>,
        /// The program that a `script` check runs in the task.
        "Command" command: String,
        /// If true, the sidecar opens the path of the check to callers outside the mesh.
        "Expose" expose: bool,
        /// How many failures in a row make the check critical. Only for the provider `consul`.
        "FailuresBeforeCritical" failures_before_critical: i64,
        /// How many failures in a row make the check warn. Only for the provider `consul`.
        "FailuresBeforeWarning" failures_before_warning: i64,
        /// The service that a `grpc` check asks about.
        "GRPCService" grpc_service: String,
        /// If true, a `grpc` check uses TLS.
        "GRPCUseTLS" grpc_use_tls: bool,
        /// The headers of the request of an `http` check.
        "Header" header: Map<List<String>>,
        /// The status before the first result: `passing`, `warning` or `critical`.
        "InitialStatus" initial_status: String,
        /// The time between two runs. A check must set it, to at least a second.
        "Interval" interval: Ns,
        /// The method of an `http` check. Without one, it is `GET`.
        "Method" method: String,
        /// The name of the check.
        "Name" name: String,
        /// A text for people, which is registered with the check.
        "Notes" notes: String,
        /// How this check counts in a deployment: `require_healthy`, `ignore_warnings` or `ignore`. The default is that
        /// of the service.
        "OnUpdate" on_update: OnUpdate,
        /// The path that an `http` check asks for.
        "Path" path: String,
        /// The label of the port to check. Without one, it is the service's.
        "PortLabel" port_label: String,
        /// `http` or `https`, for an `http` check.
        "Protocol" protocol: String,
        /// How many successes in a row make the check pass. Only for the provider `consul`.
        "SuccessBeforePassing" success_before_passing: i64,
        /// The name that the server's certificate must have.
        "TLSServerName" tls_server_name: String,
        /// If true, the check accepts any certificate.
        "TLSSkipVerify" tls_skip_verify: bool,
        /// The task in which a `script` check runs, and which a failing check restarts.
        "TaskName" task_name: String,
        /// How long one run may take. A check must set it, to at least a second.
        "Timeout" timeout: Ns,
        /// `http` or `tcp`. With the provider `consul` also `grpc` or `script`.
        "Type" kind: CheckKind,
    }
    /// When failing checks restart a task.
    CheckRestart {
        /// How long after a start of the task failures are not counted.
        "Grace" grace: Option<Ns>,
        /// If true, a warning does not count as a failure.
        "IgnoreWarnings" ignore_warnings: bool,
        /// How many failures in a row restart the task. With 0, none do.
        "Limit" limit: i64,
    }
    /// The weights of an instance of a service, for programs that balance load.
    ServiceWeights {
        /// The weight while its checks pass.
        "Passing" passing: i64,
        /// The weight while a check warns.
        "Warning" warning: i64,
    }
}
