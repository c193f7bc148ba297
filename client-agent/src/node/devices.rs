//! Finds the node's devices in the files of the Container Device Interface (CDI), and keeps the node up to date.
//!
//! The agent stores nothing about devices. An allocation names its instances, and each start looks them up again.

mod files;
pub(crate) mod grant;
pub(crate) mod inventory;
mod nvidia;
mod size;
mod spec;

use std::sync::Arc;

use super::live::LiveNode;
use drivers::device_settings::Settings;
use files::SpecFiles;
use inventory::Inventory;

/// Looks for devices, and remembers what it need not read or ask again.
pub(crate) struct DeviceFinder {
    settings: Settings,
    files: SpecFiles,
    cards: nvidia::Cards,
}

impl DeviceFinder {
    pub(crate) fn new(settings: Settings) -> Self {
        DeviceFinder { settings, files: SpecFiles::default(), cards: nvidia::Cards::default() }
    }

    /// Looks once, and changes the node if its devices have changed.
    pub(crate) async fn update(&mut self, node: &LiveNode) {
        self.files.refresh(&self.settings.spec_dirs).await;
        let of_nvidia = self.files.specs().any(|(_, spec)| spec.kind == nvidia::KIND);
        if self.settings.nvidia.enabled && (of_nvidia || self.settings.nvidia.configured) {
            self.cards.refresh(&self.settings.nvidia).await;
        }
        let inventory = Inventory::of(self.files.specs(), &self.cards, &self.settings, files::is_device);
        let groups = inventory.groups();
        *node.devices.lock() = Arc::new(inventory);
        if node.now().resources.devices != groups {
            let instances = || groups.iter().flat_map(|group| &group.instances);
            let unhealthy: Vec<_> =
                instances().filter(|instance| !instance.healthy).map(|instance| &instance.id).collect();
            tracing::info!(devices = instances().count(), ?unhealthy, "the node's devices changed");
            node.change(|node| node.resources.devices = groups);
        }
    }

    /// Keeps looking until the future is dropped.
    pub(crate) async fn watch(mut self, node: Arc<LiveNode>) {
        loop {
            tokio::time::sleep(self.settings.period).await;
            self.update(&node).await;
        }
    }
}

/// The devices that a node would offer with this one CDI file, if all their device files existed.
///
/// # Errors
/// Why the file cannot be used.
pub fn devices_in(text: &str) -> Result<Vec<model::node::NodeDevice>, String> {
    let spec = spec::Spec::parse(text)?;
    size::Size::default().admit(spec.size).map_err(|excess| excess.to_string())?;
    let specs = std::iter::once((std::path::Path::new(""), &spec));
    Ok(Inventory::of(specs, &nvidia::Cards::default(), &Settings::default(), |_| true).groups())
}
