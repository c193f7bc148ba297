//! Routes for CSI volumes and plugins.

use api::csi::{ExternalVolumes, Plugin, PluginStub, Snapshots, Volume, VolumesRequest, VolumesWritten};
use api::openapi::Content::Json;
use api::openapi::query;
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{csi, unsupported};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Read a CSI volume
    ///
    /// - 404: The volume is unknown.
    Get "/v1/volume/csi/:volume" Read [Namespace(app::requests::reader::READ_VOLUME)] => csi::read(volume),
        query("@read").answers(&[Json(Volume::schema)]);
    /// Register a CSI volume
    ///
    /// Makes a volume known that the storage provider has already, or changes a known one. The body names it.
    ///
    /// - 500: The volume is invalid, its plugin is unknown or does not confirm it, or a policy refuses it.
    Put "/v1/volume/csi/:volume" Write [CSI_DEFINE] => csi::register(),
        query("namespace trust_id").takes(VolumesRequest::schema).answers(&[Json(VolumesWritten::schema)]);
    /// Deregister a CSI volume
    ///
    /// Its data stays. With `force`, a detach that keeps failing is given up.
    ///
    /// - 500: The volume is unknown or in use.
    Delete "/v1/volume/csi/:volume" Write [Namespace(&[CsiWriteVolume])] => csi::deregister(volume),
        query("namespace force");
    /// Create a CSI volume
    ///
    /// Has the plugin make a volume, and registers it. For a known volume it does the same as registering.
    ///
    /// - 500: The volume is invalid, its plugin is unknown or fails, or a policy refuses it.
    Put "/v1/volume/csi/:volume/create" Write [CSI_DEFINE] => csi::create(),
        query("namespace").takes(VolumesRequest::schema).answers(&[Json(VolumesWritten::schema)]);
    /// Delete a CSI volume
    ///
    /// Has the plugin delete the data, and deregisters the volume. The header `X-Nomad-CSI-Secrets` adds secrets.
    ///
    /// - 500: The volume is unknown or in use, or the plugin fails.
    Delete "/v1/volume/csi/:volume/delete" Write [CSI_WRITE] => csi::delete(volume), query("namespace");
    /// Detach a CSI volume from a node
    ///
    /// The node's agent unmounts what its plugin does not. It succeeds if nothing is left to do.
    ///
    /// - 500: The volume is unknown, an allocation on the node should go on using it, or the controller fails.
    Delete "/v1/volume/csi/:volume/detach" Write [Both(&Namespace(&[CsiMountVolume]), &PLUGIN_READ)]
        => csi::detach(volume), query("namespace node");
    Other "/v1/volume/csi/:volume/:endpoint" Any [Public] => unsupported::no_resource();
    /// List a storage provider's volumes
    ///
    /// Leaves out those of namespaces in which the token may not list volumes.
    ///
    /// - 400: `plugin_id` is missing.
    /// - 500: The plugin is unknown, has no healthy controller, cannot list volumes, or fails.
    Get "/v1/volumes/external" Write [Namespace(csi::LIST)] => csi::external_volumes(),
        query("namespace plugin_id per_page next_token").answers(&[Json(ExternalVolumes::schema)]);
    /// List snapshots of CSI volumes
    ///
    /// Leaves out those of namespaces in which the token may not list volumes.
    /// The header `X-Nomad-CSI-Secrets` passes secrets to the plugin.
    ///
    /// - 400: `plugin_id` is missing.
    /// - 500: The plugin is unknown, has no healthy controller, cannot list snapshots, or fails.
    Get "/v1/volumes/snapshot" Write [Namespace(csi::LIST)] => csi::snapshots(),
        query("namespace plugin_id per_page next_token").answers(&[Json(Snapshots::schema)]);
    /// Create snapshots of CSI volumes
    ///
    /// - 500: A volume is unknown, or its plugin cannot make snapshots or fails.
    Put "/v1/volumes/snapshot" Write [CSI_WRITE] => csi::create_snapshots(),
        query("namespace").takes(Snapshots::schema).answers(&[Json(Snapshots::schema)]);
    /// Delete a snapshot of a CSI volume
    ///
    /// The header `X-Nomad-CSI-Secrets` passes secrets to the plugin.
    ///
    /// - 500: The plugin has no healthy controller, or fails.
    Delete "/v1/volumes/snapshot" Write [CSI_WRITE] => csi::delete_snapshot(),
        query("namespace plugin_id snapshot_id");
    /// List CSI plugins
    ///
    /// The list is empty without a `type`. As in Nomad, the response for a type other than `csi` has no body.
    Get "/v1/plugins" Read [Cluster(Scope::Plugin, List)] => csi::plugins(),
        query("@read @page type").answers(&[Json(Vec::<PluginStub>::schema)]);
    /// Read a CSI plugin
    ///
    /// - 404: No node reports the plugin, no job runs it and no volume names it.
    Get "/v1/plugin/csi/:plugin" Read [PLUGIN_READ] => csi::plugin(plugin),
        query("@read").answers(&[Json(Plugin::schema)]);
};
