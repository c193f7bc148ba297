//! Checks that a node offers a group's host volumes, and that it can reach CSI volumes at all.

use model::csi::Volume;
use model::job::{VolumeKind, VolumeRequest};
use model::{Node, TaskGroup};

/// The filter reason for a missing or incompatible host volume.
pub const MISSING_HOST_VOLUMES: &str = "missing compatible host volumes";

/// The reason against a node.
pub fn reason_against(namespace: &str, group: &TaskGroup, node: &Node) -> Option<String> {
    // Only `stack/volumes.rs` knows whether a volume that the job brings is still to be made.
    let mut own = group.volumes.values().filter(|volume| volume.kind == VolumeKind::Host && !volume.create);
    own.any(|volume| !offered(namespace, volume, node)).then(|| MISSING_HOST_VOLUMES.to_owned())
}

/// Why a node cannot have a CSI volume, even one that is free. Plugins come and go without a change of the node's class,
/// and no allocation is stopped for that, so this is not part of [`reason_against`].
pub fn csi_reason_against(volume: &Volume, node: &Node) -> Option<String> {
    let Some(plugin) = node.csi_nodes.get(&volume.plugin_id) else {
        return Some(format!("CSI plugin {} is missing from client {}", volume.plugin_id, node.id));
    };
    let place = plugin.node.as_ref()?.topology.as_ref();
    (!volume.reachable_from(place)).then(|| "did not meet topology requirement".to_owned())
}

/// For `per_alloc`, any index matches here. `stack/volumes.rs` checks the exact one.
fn offered(namespace: &str, request: &VolumeRequest, node: &Node) -> bool {
    if !request.per_alloc {
        return node.offers_volume(namespace, &request.source, request);
    }
    let prefix = format!("{}[", request.source);
    node.host_volumes
        .keys()
        .any(|name| name.starts_with(&prefix) && node.offers_volume(namespace, name, request))
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::node::HostVolume;

    fn group(request: VolumeRequest) -> TaskGroup {
        let volumes = std::collections::BTreeMap::from([("v".to_owned(), request)]);
        TaskGroup { volumes: volumes.into(), ..TaskGroup::default() }
    }

    fn host(source: &str, read_only: bool) -> VolumeRequest {
        VolumeRequest { kind: "host".into(), source: source.into(), read_only, ..VolumeRequest::default() }
    }

    #[test]
    fn a_host_volume_is_there_and_writable_if_need_be() {
        let mut node = Node::default();
        let volume = |read_only| HostVolume { read_only, ..HostVolume::default() };
        node.host_volumes = [("data".into(), volume(false)), ("fixed".into(), volume(true))].into();
        let fits = |request| reason_against("default", &group(request), &node).is_none();
        assert!(fits(host("data", false)) && fits(host("data", true)) && fits(host("fixed", true)));
        assert!(!fits(host("fixed", false)) && !fits(host("none", true)));
        assert!(!fits(VolumeRequest { per_alloc: true, ..host("data", false) }));
    }
}
