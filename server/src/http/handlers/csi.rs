//! Handlers that read CSI volumes and plugins.

mod change;
mod provider;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use acl::{Capability, Right};
use api::csi::{PluginStub, VolumeStub};
use http::StatusCode;
use model::csi::VolumeKey;
use sorting::Inserted;
use state::{State, Table};

use crate::csi_view;
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};
pub(crate) use app::requests::reader::LIST_VOLUMES as LIST;
pub(crate) use change::{create, delete, deregister, detach, register};
pub(crate) use provider::{create_snapshots, delete_snapshot, external_volumes, snapshots};

/// A plugin's counts and a volume's claims follow from these.
const TABLES: &[Table] = &[Table::Volumes, Table::Jobs, Table::Allocs, Table::Nodes];

/// `GET /v1/volumes?type=csi`
pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (namespace, rights) = (namespace_or_default(request.namespace()), &request.caller.rights);
    request.caller.require(Right::In(namespace, LIST))?;
    blocking::read(app, request, TABLES, |state, options| {
        let on_node =
            Some(request.param("node_id")).filter(|id| !id.is_empty()).map(|id| volumes_of_node(state, id));
        let mut wanted: Vec<_> = state.csi_volumes(namespace, &options.prefix).collect();
        wanted.retain(|volume| {
            rights.namespace(&volume.namespace, LIST)
                && ["", &volume.plugin_id].contains(&request.param("plugin_id"))
                && on_node.as_ref().is_none_or(|keys| keys.contains(&volume.key()))
        });
        let mut plugins = BTreeMap::new();
        let shown = wanted.into_iter().map(|volume| {
            let plugin = plugins.entry(&volume.plugin_id);
            let plugin = plugin.or_insert_with(|| csi_view::plugin(state, &volume.plugin_id, |_| false));
            VolumeStub::from(csi_view::volume_in_brief(state, volume, plugin))
        });
        let view = FilterView::new("*CSIVolume", |volume| filter_types::json(volume));
        page::take(
            shown,
            options,
            |volume: &VolumeStub| Token::in_namespace(&volume.namespace, &volume.id),
            view,
        )
    })
    .await
}

/// The volumes that are claimed on a node or attached to it.
fn volumes_of_node(state: &State, id: &str) -> BTreeSet<VolumeKey> {
    let Ok(node) = id.parse() else { return BTreeSet::new() };
    let allocs = state.allocs_of_node(node).filter(|alloc| alloc.occupies());
    let claimed = allocs.flat_map(|alloc| alloc.csi_claims().map(|claim| claim.key(&alloc.namespace)));
    claimed.chain(state.volumes_attached_to(node).cloned()).inserted()
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, TABLES, |state, _| match state.csi_volume(&key_of(request, id)) {
        Some(volume) => Found::new(csi_view::volume(state, volume)),
        None => Found::missing("volume not found"),
    })
    .await
}

fn key_of(request: &Request, id: &str) -> VolumeKey {
    VolumeKey::new(namespace_or_default(request.namespace()), id)
}

pub(crate) async fn plugins(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    match request.param("type") {
        "csi" => {}
        "" => return Ok(request.respond(&[(); 0])),
        _ => return Ok(Response::empty(StatusCode::OK)),
    }
    blocking::read(app, request, TABLES, |state, options| {
        let ids = state.plugin_ids().into_iter().filter(|id| id.starts_with(&options.prefix));
        let all = ids.map(|id| PluginStub::from(csi_view::plugin(state, id, |_| false)));
        let token = |plugin: &PluginStub| Token::name(&plugin.id);
        let view = FilterView::new("*CSIPlugin", |plugin| filter_types::json(plugin));
        page::sort_and_take(all, options, token, view)
    })
    .await
}

pub(crate) async fn plugin(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, TABLES, |state, _| {
        if !state.plugin_ids().contains(id) {
            return Found::missing("plugin not found");
        }
        let shows = |namespace: &str| request.caller.rights.namespace(namespace, &[Capability::ReadJob]);
        Found::new(csi_view::plugin(state, id, shows))
    })
    .await
}
