//! Advertises the configured CNI networks, and the plugins that bridge networking needs without Docker.

use drivers::cni::{Settings, configuration};
use drivers::docker::fingerprint::{BRIDGE_PLUGINS, PLUGIN_VERSION};
use model::node::{NodeNetwork, NodeResources};

use super::{Attributes, put};

/// The start of the attributes that name a plugin.
const VERSIONS: &str = "plugins.cni.version.";

/// Replaces what an earlier call has found.
pub(crate) fn fingerprint(settings: &Settings, attributes: &mut Attributes, resources: &mut NodeResources) {
    if !nix::unistd::geteuid().is_root() {
        return;
    }
    put(attributes, "nomad.bridge.hairpin_mode", settings.hairpin);
    resources.networks.retain(|network| !network.mode.starts_with("cni/"));
    attributes.retain(|key, _| !key.starts_with(VERSIONS));
    let has = |name: &str| settings.plugins.iter().any(|place| place.join(name).is_file());
    for network in configuration::read(&settings.configurations) {
        let mode = format!("cni/{}", network.name);
        resources.networks.push(NodeNetwork { mode, ..NodeNetwork::default() });
    }
    for plugin in BRIDGE_PLUGINS.into_iter().filter(|plugin| has(plugin)) {
        put(attributes, &format!("{VERSIONS}{plugin}"), PLUGIN_VERSION);
    }
}

pub(crate) fn offers_bridge(attributes: &Attributes) -> bool {
    BRIDGE_PLUGINS.iter().all(|plugin| attributes.contains_key(&format!("{VERSIONS}{plugin}")))
}

/// For plugins that were installed after the agent has looked for them.
pub(crate) fn offer_bridge(attributes: &mut Attributes) {
    for plugin in BRIDGE_PLUGINS {
        put(attributes, &format!("{VERSIONS}{plugin}"), PLUGIN_VERSION);
    }
}
