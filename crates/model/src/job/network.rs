//! The `dns` and `cni` blocks of a network.

use crate::wire::{Dict, List, wire};

wire! {
    /// The resolver settings of an allocation's tasks. What is left out comes from the network or the node.
    Dns as "DnsConfig" {
        /// Options of the resolver, such as `ndots:2`.
        "Options" options: List<String>,
        /// The search domains.
        "Searches" searches: List<String>,
        /// The IP addresses of the name servers.
        "Servers" servers: List<String>,
    }
    /// What a job passes to the CNI plugins.
    Cni as "CniConfig" {
        /// Arguments that the plugins get in `CNI_ARGS`.
        "Args" args: Dict,
    }
}
