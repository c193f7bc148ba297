//! The attributes in which a node says where its services go.

/// The URL of the Consul that the node uses.
pub const CONSUL_ADDRESS_ATTRIBUTE: &str = "unique.drover.consul.address";
/// The URL of a Consul beside the node that it does not use.
pub const CONSUL_FOUND_ATTRIBUTE: &str = "unique.drover.consul.found";

/// Where the services of the provider `consul` go, for an operator. Both arguments are URLs.
pub fn services_go_to(in_use: Option<&str>, unused: Option<&str>) -> String {
    match (in_use, unused) {
        (Some(url), _) => format!("Consul at {url}"),
        (None, None) => "Drover's own catalogue".to_owned(),
        (None, Some(url)) => format!(
            "Drover's own catalogue. A Consul answers at {url}; to use it, set consul.address on the servers"
        ),
    }
}
