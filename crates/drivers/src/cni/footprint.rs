//! Notes what the plugins have made on the machine for an attachment, and connects it to a lost bridge again.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use model::AllocId;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use workdir::AllocDir;

use super::configuration::Network;
use super::plugin::{self, Command};
use super::{Attachment, Settings, rules};
use crate::firewall::{Firewall, Rule};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Footprint {
    pub(crate) rules: Vec<Rule>,
    /// The bridge's name and index. One that was made again for a later allocation has another index.
    pub(crate) bridge: Option<(String, u32)>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ReconnectError {
    #[error("only the plugin host-local can give an allocation its address again")]
    OtherAddresses,
    #[error("{0}")]
    Plugin(String),
}

/// `None` for a bridge that is gone, is down or has lost its IPv4 address. Each of these removes its route.
pub(crate) fn bridge_index(name: &str) -> Option<u32> {
    let routes = std::fs::read_to_string("/proc/thread-self/net/route");
    let is_routed =
        routes.ok().is_none_or(|routes| routes.lines().any(|line| line.split('\t').next() == Some(name)));
    nix::net::if_::if_nametoindex(name).ok().filter(|_| is_routed)
}

impl Network {
    /// The plugins that attaching to it runs.
    pub(crate) fn programs(&self) -> impl Iterator<Item = &str> {
        let named =
            self.plugins.iter().flat_map(|own| [own.get("type"), own.get("ipam").map(|ipam| &ipam["type"])]);
        named.flatten().filter_map(Value::as_str).chain(["loopback"])
    }

    /// A bridge on which the plugin does not set the machine's address may be the operator's.
    fn own_bridge(&self) -> Option<&Map<String, Value>> {
        self.plugins.iter().find(|own| {
            own.get("type").is_some_and(|kind| kind == "bridge")
                && ["isGateway", "isDefaultGateway"]
                    .iter()
                    .any(|key| own.get(*key) == Some(&Value::Bool(true)))
        })
    }
}

impl Attachment {
    fn addresses(&self) -> Vec<&str> {
        let listed = self.result["ips"].as_array().into_iter().flatten();
        listed.filter_map(|ip| ip["address"].as_str()?.split('/').next()).collect()
    }

    fn note_bridge(&mut self, index_of: fn(&str) -> Option<u32>, root: &AllocDir) {
        if let Some((name, index)) = self.footprint.as_mut().and_then(|footprint| footprint.bridge.as_mut()) {
            *index = index_of(name).unwrap_or(0);
        }
        // A full disk must not prevent the repair.
        let _ = self.save(root);
    }

    pub(crate) fn has_v6(&self) -> bool {
        self.addresses().iter().any(|address| address.contains(':'))
    }

    pub(crate) fn rules(&self) -> &[Rule] {
        self.footprint.as_ref().map_or(&[], |footprint| &footprint.rules)
    }

    pub(crate) fn bridge(&self) -> Option<&(String, u32)> {
        self.footprint.as_ref()?.bridge.as_ref()
    }
}

impl Settings {
    pub(crate) fn has_plugin(&self, name: &str) -> bool {
        self.plugins.iter().any(|place| place.join(name).is_file())
    }

    pub(crate) fn footprint(
        &self,
        attachment: &Attachment,
        alloc: AllocId,
        firewall: &Firewall,
    ) -> Footprint {
        let name = attachment
            .network
            .own_bridge()
            .map(|own| own.get("bridge").and_then(Value::as_str).unwrap_or("cni0"));
        Footprint {
            rules: rules::of(firewall, &alloc.to_string(), &attachment.addresses(), self),
            bridge: name.and_then(|name| Some((name.to_owned(), bridge_index(name)?))),
        }
    }

    /// Runs the plugins again for the same namespace and addresses, so that the tasks need no restart.
    pub(crate) async fn reconnect(
        &self,
        attachment: &mut Attachment,
        alloc: AllocId,
        root: &AllocDir,
    ) -> Result<(), ReconnectError> {
        if !attachment.network.programs().any(|program| program == "host-local") {
            return Err(ReconnectError::OtherAddresses);
        }
        // A bridge that was only down keeps its index, so a repair that breaks off would pass for done.
        attachment.note_bridge(|_| None, root);
        self.release(attachment, alloc).await;
        let mut next = Attachment { result: Value::Null, ..attachment.clone() };
        for mut own in attachment.network.plugins.clone() {
            if own.contains_key("ipam") {
                own.insert("args".to_owned(), json!({"cni": {"ips": attachment.addresses()}}));
            }
            let answered = plugin::run(self.call(Command::Add, &next, alloc, &own)).await;
            next.result = answered.map_err(ReconnectError::Plugin)?;
        }
        *attachment = next;
        attachment.note_bridge(bridge_index, root);
        Ok(())
    }
}
