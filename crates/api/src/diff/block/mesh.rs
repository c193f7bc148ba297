//! How Consul Connect blocks are diffed.

use super::{Block, Child, Comparison, EMPTY, LOGS, RESOURCES};

pub(super) static CONNECT: Block = Block {
    fields: same!["Native"],
    objects: child![
        "SidecarService" as "SidecarService": Comparison::One(&SIDECAR),
        "SidecarTask" as "SidecarTask": Comparison::Changes(&SIDECAR_TASK),
        "Gateway" as "Gateway": Comparison::One(&GATEWAY),
    ],
    ..EMPTY
};
static SIDECAR: Block = Block {
    fields: same!["DisableDefaultTCPCheck", "Port"],
    maps: &["Meta"],
    objects: child!["Proxy" as "ConsulProxy": Comparison::One(&PROXY)],
    ..EMPTY
};
static SIDECAR_TASK: Block = Block {
    fields: same!["Driver", "KillSignal", "Name", "User"],
    maps: &["Env", "Meta"],
    objects: child![
        "Config" as "Config": Comparison::Free,
        "Resources" as "Resources": Comparison::One(&RESOURCES),
        "LogConfig" as "LogConfig": Comparison::One(&LOGS),
    ],
    ..EMPTY
};
static PROXY: Block = Block {
    fields: same!["LocalServiceAddress", "LocalServicePort"],
    objects: child![
        "Upstreams" as "ConsulUpstreams": Comparison::Keyed(&UPSTREAM, "DestinationName"),
        "Expose" as "Expose": Comparison::One(&EXPOSE),
        "TransparentProxy" as "TransparentProxy": Comparison::Shown(&TRANSPARENT),
    ],
    ..EMPTY
};
static EXPOSE: Block = Block { objects: child!["Paths" as "Paths": Comparison::Set(&EXPOSE_PATH)], ..EMPTY };
static EXPOSE_PATH: Block =
    Block { fields: same!["ListenerPort", "LocalPathPort", "Path", "Protocol"], ..EMPTY };
static UPSTREAM: Block = Block {
    fields: same![
        "Datacenter",
        "DestinationName",
        "DestinationNamespace",
        "DestinationPartition",
        "DestinationPeer",
        "DestinationType",
        "LocalBindAddress",
        "LocalBindPort",
        "LocalBindSocketMode",
        "LocalBindSocketPath",
    ],
    objects: child!["MeshGateway" as "MeshGateway": Comparison::Differing(&MESH_GATEWAY)],
    added_first: true,
    ..EMPTY
};
static MESH_GATEWAY: Block = Block { fields: same!["Mode"], typed_by_fields: true, ..EMPTY };
static TRANSPARENT: Block = Block {
    fields: same!["NoDNS", "OutboundPort", "UID"],
    objects: child![
        "ExcludeInboundPorts" as "ExcludeInboundPorts": Comparison::Texts,
        "ExcludeOutboundCIDRs" as "ExcludeOutboundCIDRs": Comparison::Texts,
        "ExcludeOutboundPorts" as "ExcludeOutboundPorts": Comparison::Texts,
        "ExcludeUIDs" as "ExcludeUIDs": Comparison::Texts,
    ],
    ..EMPTY
};
static GATEWAY: Block = Block {
    objects: child![
        "Proxy" as "Proxy": Comparison::One(&GATEWAY_PROXY),
        "Ingress" as "Ingress": Comparison::One(&INGRESS),
        "Terminating" as "Terminating": Comparison::One(&TERMINATING),
        "Mesh" as "Mesh": Comparison::One(&EMPTY),
    ],
    ..EMPTY
};
static GATEWAY_PROXY: Block = Block {
    fields: same!["EnvoyDNSDiscoveryType", "EnvoyGatewayBindTaggedAddresses", "EnvoyGatewayNoDefaultBind",],
    objects: child![
        "EnvoyGatewayBindAddresses" as "EnvoyGatewayBindAddresses": Comparison::Addresses,
        "Config" as "Config": Comparison::Free,
    ],
    ..EMPTY
};
static INGRESS: Block = Block {
    objects: child![
        "TLS" as "TLS": Comparison::One(&TLS),
        "Listeners" as "Listener": Comparison::Keyed(&LISTENER, "Port"),
    ],
    ..EMPTY
};
static TLS: Block = Block {
    fields: same!["Enabled", "TLSMaxVersion", "TLSMinVersion"],
    objects: child!["CipherSuites" as "CipherSuites": Comparison::Texts],
    ..EMPTY
};
static LISTENER: Block = Block {
    fields: same!["Port", "Protocol"],
    objects: child!["Services" as "ConsulIngressService": Comparison::Keyed(&INGRESS_SERVICE, "Name")],
    ..EMPTY
};
static INGRESS_SERVICE: Block =
    Block { fields: same!["Name"], objects: child!["Hosts" as "Hosts": Comparison::Texts], ..EMPTY };
static TERMINATING: Block =
    Block { objects: child!["Services" as "Service": Comparison::Keyed(&LINKED, "Name")], ..EMPTY };
static LINKED: Block = Block { fields: same!["CAFile", "CertFile", "KeyFile", "Name", "SNI"], ..EMPTY };
