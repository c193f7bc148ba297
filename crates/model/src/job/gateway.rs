//! Gateways of the Consul service mesh.

use crate::wire::{Dict, Free, List, Map, Ns, wire};

wire! {
    /// A gateway of the service mesh. Drover runs ingress gateways for TCP.
    Gateway {
        /// Makes it a gateway for traffic into the mesh.
        "Ingress" ingress: Option<Ingress>,
        /// Not supported. Makes it a gateway between datacenters.
        "Mesh" mesh: Option<Mesh>,
        /// The settings of the gateway's proxy.
        "Proxy" proxy: Option<GatewayProxy>,
        /// Not supported. Makes it a gateway for traffic out of the mesh.
        "Terminating" terminating: Option<Terminating>,
    }
    /// A mesh gateway, which has no settings.
    Mesh as "GatewayMesh" {}
    /// The settings of a gateway's proxy.
    GatewayProxy {
        /// Options for Envoy. Only `envoy_prometheus_bind_addr` has an effect.
        "Config" config: Free,
        /// How long a connection to an upstream may take. It has no effect.
        "ConnectTimeout" connect_timeout: Option<Ns>,
        /// How the proxy resolves host names. It has no effect.
        "EnvoyDNSDiscoveryType" envoy_dns_discovery_type: String,
        /// Further addresses on which the proxy listens, by name.
        "EnvoyGatewayBindAddresses" envoy_gateway_bind_addresses: Map<BindAddress>,
        /// Not supported. If true, the proxy also listens on the service's tagged addresses.
        "EnvoyGatewayBindTaggedAddresses" envoy_gateway_bind_tagged_addresses: bool,
        /// If true, the proxy does not listen on the service's own address.
        "EnvoyGatewayNoDefaultBind" envoy_gateway_no_default_bind: bool,
    }
    /// An address on which a gateway listens.
    BindAddress as "GatewayBindAddress" {
        /// The IP address.
        "Address" address: String,
        /// The name of the address.
        "Name" name: String,
        /// The port of the listener that is to use the address.
        "Port" port: i64,
    }
    /// A gateway for traffic into the mesh.
    Ingress as "IngressGateway" {
        /// The ports on which it listens.
        "Listeners" listeners: List<Listener>,
        /// Not supported. The TLS settings of all listeners.
        "TLS" tls: Option<GatewayTls>,
    }
    /// A port of an ingress gateway.
    Listener as "IngressListener" {
        /// The number of the port.
        "Port" port: i64,
        /// Only `tcp` is supported, which is the default.
        "Protocol" protocol: String,
        /// The services behind the port.
        "Services" services: List<IngressService>,
    }
    /// A service behind an ingress gateway.
    IngressService {
        /// Not supported. The host names that lead to the service.
        "Hosts" hosts: List<String>,
        /// Not supported. The most requests in progress.
        "MaxConcurrentRequests" max_concurrent_requests: Option<u32>,
        /// Not supported. The most open connections.
        "MaxConnections" max_connections: Option<u32>,
        /// Not supported. The most requests that wait for a connection.
        "MaxPendingRequests" max_pending_requests: Option<u32>,
        /// The name of the service.
        "Name" name: String,
        /// Not supported. Changes to the headers of requests.
        "RequestHeaders" request_headers: Option<HeaderModifiers>,
        /// Not supported. Changes to the headers of responses.
        "ResponseHeaders" response_headers: Option<HeaderModifiers>,
        /// Not supported. The TLS settings for this service.
        "TLS" tls: Option<GatewayTls>,
    }
    /// Changes that a gateway makes to HTTP headers.
    HeaderModifiers {
        /// Headers to add.
        "Add" add: Dict,
        /// Names of headers to remove.
        "Remove" remove: List<String>,
        /// Headers to add or replace.
        "Set" set: Dict,
    }
    /// The TLS settings of a gateway.
    GatewayTls {
        /// The cipher suites that are allowed.
        "CipherSuites" cipher_suites: List<String>,
        /// If true, the gateway speaks TLS.
        "Enabled" enabled: bool,
        /// Where the certificates come from.
        "SDS" sds: Option<GatewaySds>,
        /// The newest version of TLS that is allowed.
        "TLSMaxVersion" tls_max_version: String,
        /// The oldest version of TLS that is allowed.
        "TLSMinVersion" tls_min_version: String,
    }
    /// The secret discovery service that provides a gateway's certificates.
    GatewaySds {
        /// The name of the certificate there.
        "CertResource" cert_resource: String,
        /// The name under which the proxy knows that service.
        "ClusterName" cluster_name: String,
    }
    /// A gateway for traffic out of the mesh.
    Terminating as "TerminatingGateway" {
        /// The services outside the mesh.
        "Services" services: List<LinkedService>,
    }
    /// A service outside the mesh.
    LinkedService {
        /// The file of the CA that signed the service's certificate.
        "CAFile" ca_file: String,
        /// The file of the certificate that the gateway shows.
        "CertFile" cert_file: String,
        /// The file of that certificate's key.
        "KeyFile" key_file: String,
        /// The name of the service.
        "Name" name: String,
        /// The server name that the gateway asks for.
        "SNI" sni: String,
    }
}
