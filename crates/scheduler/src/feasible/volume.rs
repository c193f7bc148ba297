//! Checks that a node offers a group's host volumes. No node offers other volume types.

use model::job::VolumeRequest;
use model::{Node, TaskGroup};

/// The filter reason for a missing or incompatible host volume.
pub const MISSING_HOST_VOLUMES: &str = "missing compatible host volumes";

/// The reason against a node.
pub fn reason_against(namespace: &str, group: &TaskGroup, node: &Node) -> Option<String> {
    let mut own = group.volumes.values().filter(|volume| volume.kind == "host");
    if own.any(|volume| !offered(namespace, volume, node)) {
        return Some(MISSING_HOST_VOLUMES.to_owned());
    }
    let outside = group.volumes.values().find(|volume| volume.kind != "host")?;
    Some(format!("missing CSI volume(s) {}", outside.source_of(0)))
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

    #[test]
    fn no_node_has_a_csi_volume() {
        let request =
            VolumeRequest { kind: "csi".into(), source: "s".into(), per_alloc: true, ..Default::default() };
        let reason = reason_against("default", &group(request), &Node::default());
        assert_eq!(reason.as_deref(), Some("missing CSI volume(s) s[0]"));
    }
}
