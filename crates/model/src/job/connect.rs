//! Consul service mesh: the sidecar and its proxy.

use super::gateway::Gateway;
use super::{RequestedDevice, VolumeMount, WorkloadIdentity};
use crate::wire::{Dict, Free, List, Ns, wire};

wire! {
    /// A service's part in the service mesh. The transparent proxy is refused.
    Connect {
        /// Makes the service a gateway of the mesh.
        "Gateway" gateway: Option<Gateway>,
        /// True if the task joins the mesh by itself, without a proxy.
        "Native" native: bool,
        /// The service of the proxy that runs beside the tasks.
        "SidecarService" sidecar_service: Option<SidecarService>,
        /// Changes to the task of that proxy.
        "SidecarTask" sidecar_task: Option<SidecarTask>,
    }
    /// The service of a sidecar proxy.
    SidecarService {
        /// If true, the proxy's port is not checked.
        "DisableDefaultTCPCheck" disable_default_tcp_check: bool,
        /// Metadata of the proxy's service.
        "Meta" meta: Dict,
        /// The label of the proxy's port.
        "Port" port: String,
        /// The settings of the proxy.
        "Proxy" proxy: Option<Proxy>,
        /// Tags of the proxy's service.
        "Tags" tags: List<String>,
    }
    /// Changes to the task that runs a sidecar proxy.
    SidecarTask {
        /// The options of the driver. It has no effect.
        "Config" config: Free,
        /// What runs the proxy. It has no effect.
        "Driver" driver: String,
        /// Environment variables of the proxy. It has no effect.
        "Env" env: Dict,
        /// The identities of the proxy.
        "Identities" identities: List<WorkloadIdentity>,
        /// The signal that asks the proxy to stop.
        "KillSignal" kill_signal: String,
        /// The time between that signal and the kill.
        "KillTimeout" kill_timeout: Option<Ns>,
        /// How much of the proxy's output is kept.
        "LogConfig" log_config: Option<SidecarLogs>,
        /// Metadata of the task.
        "Meta" meta: Dict,
        /// The name of the task.
        "Name" name: String,
        /// What is reserved for the proxy.
        "Resources" resources: Option<SidecarResources>,
        /// The time between deregistering the services and the stop signal.
        "ShutdownDelay" shutdown_delay: Option<Ns>,
        /// The user that the proxy runs as. It has no effect.
        "User" user: String,
        /// Not supported. Where the proxy sees the group's volumes.
        "VolumeMounts" volume_mounts: List<VolumeMount>,
    }
    /// How much of a sidecar proxy's output is kept.
    SidecarLogs {
        /// If true, no output is kept.
        "Disabled" disabled: bool,
        /// The size of one file, in MiB.
        "MaxFileSizeMB" max_file_size_mb: Option<i64>,
        /// The number of files.
        "MaxFiles" max_files: Option<i64>,
    }
    /// What is reserved for a sidecar proxy.
    SidecarResources {
        /// CPU time, in MHz.
        "CPU" cpu: Option<i64>,
        /// The number of whole cores.
        "Cores" cores: Option<i64>,
        /// Devices such as GPUs.
        "Devices" devices: List<RequestedDevice>,
        /// Obsolete.
        "DiskMB" disk_mb: Option<i64>,
        /// Obsolete.
        "IOPS" iops: Option<i64>,
        /// Memory, in MiB.
        "MemoryMB" memory_mb: Option<i64>,
        /// The most memory that the proxy may use, in MiB.
        "MemoryMaxMB" memory_max_mb: Option<i64>,
        /// The size of the `secrets` directory, in MiB.
        "SecretsMB" secrets_mb: Option<i64>,
    }
    /// The settings of a sidecar proxy.
    Proxy as "SidecarProxy" {
        /// Options for Envoy. Only a proxy's `envoy_prometheus_bind_addr` has an effect.
        "Config" config: Free,
        /// Paths that callers outside the mesh may reach.
        "Expose" expose: Option<Expose>,
        /// The address at which the proxy reaches the service.
        "LocalServiceAddress" local_service_address: String,
        /// The port at which the proxy reaches the service.
        "LocalServicePort" local_service_port: i64,
        /// Not supported. Sends all of the group's traffic through the proxy.
        "TransparentProxy" transparent_proxy: Option<TransparentProxy>,
        /// The services that the proxy makes reachable.
        "Upstreams" upstreams: List<Upstream>,
    }
    /// A service that a sidecar proxy makes reachable.
    Upstream {
        /// Options for Envoy. Only a proxy's `envoy_prometheus_bind_addr` has an effect.
        "Config" config: Free,
        /// Not supported. The Consul datacenter of the service.
        "Datacenter" datacenter: String,
        /// The name of the service.
        "DestinationName" destination_name: String,
        /// Not supported. The Consul namespace of the service.
        "DestinationNamespace" destination_namespace: String,
        /// Not supported. The Consul partition of the service.
        "DestinationPartition" destination_partition: String,
        /// Not supported. The peered cluster that has the service.
        "DestinationPeer" destination_peer: String,
        /// Not supported. Whether the name is that of a service or of a prepared query.
        "DestinationType" destination_type: String,
        /// The address on which the proxy offers the service.
        "LocalBindAddress" local_bind_address: String,
        /// The port on which the proxy offers the service.
        "LocalBindPort" local_bind_port: i64,
        /// Not supported. The mode of the Unix socket, in octal.
        "LocalBindSocketMode" local_bind_socket_mode: String,
        /// Not supported. A Unix socket on which the proxy offers the service.
        "LocalBindSocketPath" local_bind_socket_path: String,
        /// How traffic reaches another datacenter. It has no effect.
        "MeshGateway" mesh_gateway: Option<MeshGateway>,
    }
    /// How the traffic to an upstream leaves the datacenter.
    MeshGateway {
        /// Which mesh gateway it passes: `local`, `remote` or `none`.
        "Mode" mode: String,
    }
    /// The paths that a sidecar proxy opens to callers outside the mesh.
    Expose {
        /// One entry for each path.
        "Paths" paths: List<ExposePath>,
    }
    /// A path that a sidecar proxy opens to callers outside the mesh.
    ExposePath {
        /// The label of the port on which the proxy listens.
        "ListenerPort" listener_port: String,
        /// The port on which the service responds.
        "LocalPathPort" local_path_port: i64,
        /// The HTTP path.
        "Path" path: String,
        /// `http` or `http2`.
        "Protocol" protocol: String,
    }
    /// Sends all of a group's traffic through its sidecar proxy.
    TransparentProxy {
        /// Ports whose incoming traffic bypasses the proxy.
        "ExcludeInboundPorts" exclude_inbound_ports: List<String>,
        /// Networks to which traffic bypasses the proxy.
        "ExcludeOutboundCIDRs" exclude_outbound_cidrs: List<String>,
        /// Ports to which traffic bypasses the proxy.
        "ExcludeOutboundPorts" exclude_outbound_ports: List<u16>,
        /// Users whose traffic bypasses the proxy.
        "ExcludeUIDs" exclude_uids: List<String>,
        /// If true, the tasks do not use Consul as their name server.
        "NoDNS" no_dns: bool,
        /// The port on which the proxy takes outgoing traffic.
        "OutboundPort" outbound_port: u16,
        /// The user that the proxy runs as. It has no effect.
        "UID" uid: String,
    }
}
