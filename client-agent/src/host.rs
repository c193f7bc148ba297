//! What tasks are told of this machine: the node, its region, the agent's environment, free cores.

use std::collections::BTreeMap;

use crate::cores::Cores;
use crate::metrics::tally::Tallies;
use crate::node::LiveNode;

/// This machine as tasks and requests see it.
pub(crate) struct Host {
    /// The node as servers know it.
    pub(crate) node: LiveNode,
    /// Region of the node.
    pub(crate) region: String,
    /// Environment that tasks without a root of their own inherit.
    pub(crate) env: BTreeMap<String, String>,
    /// Cores that tasks have to themselves.
    pub(crate) cores: Cores,
    /// Starts of tasks and kills for lack of memory.
    pub(crate) tallies: Tallies,
}

impl Host {
    /// Speed of one processor, MHz; 0 where it is not known.
    pub(crate) fn cpu_mhz(&self) -> f64 {
        self.node.now().attributes.get("cpu.frequency").and_then(|mhz| mhz.parse().ok()).unwrap_or(0.0)
    }
}
