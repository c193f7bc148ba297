//! Host information shared by tasks and HTTP handlers.

use std::collections::BTreeMap;

use crate::access::Access;
use crate::cores::Cores;
use crate::metrics::task_counters::Tallies;
use crate::node::LiveNode;

pub(crate) struct Host {
    pub(crate) node: LiveNode,
    pub(crate) region: String,
    /// Environment that tasks without a root of their own inherit.
    pub(crate) env: BTreeMap<String, String>,
    pub(crate) access: Access,
    pub(crate) cores: Cores,
    /// Counts of task starts and OOM kills.
    pub(crate) tallies: Tallies,
}

impl Host {
    /// Speed of one processor, MHz; 0 where it is not known.
    pub(crate) fn cpu_mhz(&self) -> f64 {
        self.node.now().attributes.get("cpu.frequency").and_then(|mhz| mhz.parse().ok()).unwrap_or(0.0)
    }
}
