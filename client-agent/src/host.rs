//! Host information shared by tasks and HTTP handlers.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::access::Access;
use crate::consul::Consul;
use crate::cores::Cores;
use crate::metrics::task_counters::Tallies;
use crate::node::LiveNode;
use crate::templates::remote::ConsulReaders;
use crate::vault::Vault;

pub(crate) struct Host {
    pub(crate) node: LiveNode,
    pub(crate) region: String,
    /// Environment that tasks without a root of their own inherit.
    pub(crate) env: BTreeMap<String, String>,
    pub(crate) access: Access,
    pub(crate) cores: Cores,
    /// Counts of task starts and OOM kills.
    pub(crate) tallies: Tallies,
    pub(crate) consul: Consul,
    pub(crate) consul_readers: ConsulReaders,
    pub(crate) vault: Option<Arc<Vault>>,
    /// There is no Vault, and variables answer in its place.
    pub(crate) secrets_from_variables: bool,
}

impl Host {
    /// Speed of one processor, MHz; 0 where it is not known.
    pub(crate) fn cpu_mhz(&self) -> f64 {
        self.node.now().attributes.get("cpu.frequency").and_then(|mhz| mhz.parse().ok()).unwrap_or(0.0)
    }
}
