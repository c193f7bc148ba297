//! Handlers for dynamic host volumes. Nodes own the volumes (`docs/internals/client-agent.md`); servers only relay changes
//! and list them.

mod change;
mod claims;
mod definition;

pub(super) use change::pass_on;

use std::sync::Arc;

use acl::{Capability, Right};
use api::allocations::AllocStub;
use api::volumes::HostVolume;
use model::node::DynamicVolume;
use model::{Allocation, Node};
use state::{State, Table};

use super::{csi, unsupported};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};
pub(crate) use change::{create, delete, register};
pub(crate) use claims::{delete_claim, list_claims};

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (namespace, rights) = (namespace_or_default(request.namespace()), &request.caller.rights);
    if request.param("type") == "csi" {
        return csi::list(app, request).await;
    }
    if request.param("type") != "host" {
        request.caller.require(Right::In(namespace, csi::LIST))?;
        return unsupported::volumes(app, request).await;
    }
    blocking::read(app, request, &[Table::Nodes], |state, options| {
        let wanted = state.dynamic_volumes().filter(|(node, volume)| {
            ["*", &volume.namespace].contains(&namespace)
                && rights.namespace(&volume.namespace, &[Capability::HostVolumeRead])
                && volume.node_id.starts_with(request.param("node_id"))
                && ["", &node.node_pool].contains(&request.param("node_pool"))
                && (volume.id.starts_with(&options.prefix) || volume.name.starts_with(&options.prefix))
        });
        let token = |volume: &DynamicVolume| Token::in_namespace(&volume.namespace, &volume.id);
        let view = FilterView::new("*HostVolume", |volume| filter_types::json(volume));
        page::sort_and_take(wanted.map(|(node, volume)| volume.on(node)), options, token, view)
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Nodes, Table::Allocs], |state, _| {
        let Some((node, volume)) = find(state, namespace_or_default(request.namespace()), id)
            .filter(|(_, volume)| request.allows(&volume.namespace))
        else {
            return Found::missing("volume not found");
        };
        let allocations = users(state, node, volume)
            .filter(|alloc| request.allows(&alloc.namespace))
            .map(|alloc| AllocStub::new(alloc, false, false))
            .collect();
        Found::new(HostVolume { allocations, volume: volume.on(node) })
    })
    .await
}

fn find<'a>(state: &'a State, namespace: &str, id: &str) -> Option<(&'a Arc<Node>, &'a DynamicVolume)> {
    state
        .dynamic_volumes()
        .find(|(_, volume)| volume.id == id && ["*", &volume.namespace].contains(&namespace))
}

/// The non-terminal allocations that use a volume.
fn users<'a>(
    state: &'a State,
    node: &Node,
    volume: &'a DynamicVolume,
) -> impl Iterator<Item = &'a Arc<Allocation>> + use<'a> {
    state.allocs_of_node(node.id).filter(|alloc| alloc.occupies() && alloc.mounts(&volume.name))
}
