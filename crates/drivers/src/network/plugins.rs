//! Notices CNI plugins that the machine has had and has lost. One that it never had is no fault.

use model::Allocation;

use super::{Networks, own};
use crate::cni::configuration::{self, Network};

impl Networks {
    /// Names a removed plugin that the allocation's network needs, and what to do about it.
    pub fn lost_plugin_of(&self, alloc: &Allocation) -> Option<String> {
        self.lost_plugin(&self.by_plugins(&own(alloc)?.mode)?)
    }

    /// True if CNI plugins make the bridges here, and all of them are installed.
    pub fn has_bridge_plugins(&self) -> bool {
        self.by_plugins("bridge")
            .is_some_and(|network| network.programs().all(|name| self.cni.has_plugin(name)))
    }

    /// `None` unless CNI plugins make the networks of this mode.
    pub(super) fn by_plugins(&self, mode: &str) -> Option<Network> {
        match mode.strip_prefix("cni/") {
            Some(name) => self.cni.find(name).ok(),
            None => (mode == "bridge" && !self.has_engine()).then(|| configuration::bridge(&self.cni)),
        }
    }

    pub(super) fn has_engine(&self) -> bool {
        self.docker.as_ref().is_some_and(|docker| docker.is_installed())
    }

    pub(super) fn lost_plugin(&self, network: &Network) -> Option<String> {
        let (present, absent): (Vec<_>, Vec<_>) =
            network.programs().partition(|name| self.cni.has_plugin(name));
        let mut known = self.shared.plugins.lock();
        known.extend(present.into_iter().map(str::to_owned));
        let name = absent.into_iter().find(|name| known.contains(*name))?;
        let places: Vec<_> = self.cni.plugins.iter().map(|place| place.display().to_string()).collect();
        Some(format!("The CNI plugin {name:?} is gone from {}. Install the plugins again", places.join(", ")))
    }
}
