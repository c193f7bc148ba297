//! Asks a plugin whether it is ready, and what it can do.

use std::time::Duration;

use model::csi::{ControllerInfo, NodeInfo, Trouble};
use proto::csi::controller_client::ControllerClient;
use proto::csi::identity_client::IdentityClient;
use proto::csi::node_client::NodeClient;
use proto::csi::{Abilities, ControllerAbility, Expansion, NodeAbility, Nothing, PluginService};

use super::connection::Socket;
use super::messages;

/// How long a plugin has for each of these calls.
const DEADLINE: Duration = Duration::from_secs(10);
/// The most that a plugin may say about itself, in bytes. It becomes part of the node's registration.
const DESCRIPTION_MAX: usize = 16 << 10;

/// What a plugin says about itself.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Description {
    pub(super) provider: String,
    pub(super) version: String,
    pub(super) requires_controller: bool,
    pub(super) requires_topologies: bool,
    pub(super) expands_offline_only: bool,
    pub(super) controller: Option<ControllerInfo>,
    pub(super) node: Option<NodeInfo>,
    /// Each service says for itself whether it knows the modes that count a node's writers.
    pub(super) controller_counts_writers: bool,
    pub(super) node_counts_writers: bool,
}

/// Makes a call without arguments.
macro_rules! ask {
    ($socket:expr, $name:literal, $client:ident.$method:ident) => {{
        let call = |channel, request| async move { $client::new(channel).$method(request).await };
        $socket.attempt($name, DEADLINE).send(Nothing {}, call).await?
    }};
}

pub(crate) async fn probe(socket: &Socket) -> Result<(), Trouble> {
    let is_ready = ask!(socket, "Probe", IdentityClient.probe).ready.is_none_or(|ready| ready.value);
    if is_ready { Ok(()) } else { Err(Trouble::new("Probe", "the plugin says that it is not ready")) }
}

/// `kind` is the `type` of the task's `csi_plugin` block.
pub(crate) async fn describe(socket: &Socket, kind: &str) -> Result<Description, Trouble> {
    let name = ask!(socket, "GetPluginInfo", IdentityClient.get_plugin_info);
    let services = ask!(socket, "GetPluginCapabilities", IdentityClient.get_plugin_capabilities);
    let expands = |when: Expansion| {
        services
            .capabilities
            .iter()
            .any(|ability| ability.expansion.is_some_and(|expansion| expansion.number == i32::from(when)))
    };
    let mut about = Description {
        provider: name.name,
        version: name.vendor_version,
        requires_controller: has(&services, PluginService::Controller),
        requires_topologies: has(&services, PluginService::Topologies),
        expands_offline_only: expands(Expansion::Offline) && !expands(Expansion::Online),
        ..Description::default()
    };
    if kind == "controller" || (kind == "monolith" && about.requires_controller) {
        let can = ask!(socket, "ControllerGetCapabilities", ControllerClient.controller_get_capabilities);
        about.controller = Some(controller_info(&can));
        about.controller_counts_writers = has(&can, ControllerAbility::SingleNodeMultiWriter);
    }
    if kind != "controller" {
        let node = ask!(socket, "NodeGetInfo", NodeClient.node_get_info);
        if node.node_id.is_empty() && about.requires_controller {
            return Err(Trouble::new("NodeGetInfo", "the plugin's answer names no node"));
        }
        let can = ask!(socket, "NodeGetCapabilities", NodeClient.node_get_capabilities);
        about.node = Some(NodeInfo {
            topology: node.accessible_topology.map(messages::topology),
            id: node.node_id,
            max_volumes: if node.max_volumes_per_node > 0 { node.max_volumes_per_node } else { i64::MAX },
            stage: has(&can, NodeAbility::Stage),
            condition: has(&can, NodeAbility::Condition),
            expand: has(&can, NodeAbility::Expand),
            stats: has(&can, NodeAbility::Stats),
        });
        about.node_counts_writers = has(&can, NodeAbility::SingleNodeMultiWriter);
    }
    if model::codec::encode(&(&about.provider, &about.version, &about.node)).len() > DESCRIPTION_MAX {
        let why = format!("the plugin's name, version, node id and topology exceed {DESCRIPTION_MAX} bytes");
        return Err(Trouble::new("GetPluginInfo", why));
    }
    Ok(about)
}

fn has(announced: &Abilities, wanted: impl Into<i32>) -> bool {
    let wanted = wanted.into();
    announced.capabilities.iter().any(|ability| ability.kind.is_some_and(|kind| kind.number == wanted))
}

fn controller_info(can: &Abilities) -> ControllerInfo {
    ControllerInfo {
        attach: has(can, ControllerAbility::Attach),
        clone: has(can, ControllerAbility::Clone),
        condition: has(can, ControllerAbility::Condition),
        create: has(can, ControllerAbility::Create),
        snapshot: has(can, ControllerAbility::Snapshot),
        expand: has(can, ControllerAbility::Expand),
        get: has(can, ControllerAbility::Get),
        get_capacity: has(can, ControllerAbility::GetCapacity),
        list_snapshots: has(can, ControllerAbility::ListSnapshots),
        list_volumes: has(can, ControllerAbility::ListVolumes),
        list_attached_nodes: has(can, ControllerAbility::ListAttachedNodes),
        read_only_attach: has(can, ControllerAbility::ReadOnlyAttach),
    }
}
