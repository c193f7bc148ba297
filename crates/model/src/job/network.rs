//! The `dns` and `cni` blocks of a network.

use crate::wire::{Dict, List, wire};

wire! {
    Dns { "Options" options: List<String>, "Searches" searches: List<String>, "Servers" servers: List<String> }
    Cni { "Args" args: Dict }
}
