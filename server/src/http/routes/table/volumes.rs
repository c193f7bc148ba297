//! Routes for host volumes, CSI volumes and CSI plugins.

use api::openapi::Content::Json;
use api::openapi::query;
use api::volumes::{HostVolume, HostVolumeDeleted, HostVolumeRequest, HostVolumeWritten, VolumesRequest};
use model::node::DynamicVolume;
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{unsupported, volumes};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List volumes
    ///
    /// `type=host` lists the host volumes that were made at run time. The list for `type=csi` is always empty.
    ///
    /// Rights: Lists the host volumes of the namespaces in which the token has `host-volume-read`.
    Get "/v1/volumes" Read [InHandler] => volumes::list(),
        query("@read @page type node_id node_pool").answers(&[Json(Vec::<DynamicVolume>::schema)]);
    /// Fails as in a Nomad cluster without CSI plugins, because Drover runs none.
    Put "/v1/volumes" Local [CSI_WRITE] => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    /// Fails as in a Nomad cluster without CSI plugins, because Drover runs none.
    Get "/v1/volume/csi/:volume" Read [Namespace(&[CsiReadVolume, CsiMountVolume, ReadJob])] => unsupported::volume(),
        query("@read").always_fails();
    /// Fails as in a Nomad cluster without CSI plugins, because Drover runs none.
    Put "/v1/volume/csi/:volume" Local [CSI_WRITE] => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    /// Fails as in a Nomad cluster without CSI plugins, because Drover runs none.
    Delete "/v1/volume/csi/:volume" Local [Namespace(&[CsiWriteVolume])] => unsupported::delete_volume(volume),
        query("namespace").always_fails();
    /// Create a host volume
    ///
    /// The servers choose a node, whose plugin makes the directory. The volume is ready when the answer comes.
    ///
    /// Rights: Needs `host-volume-create` in the volume's namespace.
    ///
    /// - 500: The volume is invalid, no node fits, a policy refuses it, or the plugin fails.
    Put "/v1/volume/host/create" Write [InHandler] => volumes::create(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    /// Register a directory as a host volume
    ///
    /// `NodeID` and `HostPath` are required.
    ///
    /// Rights: Needs `host-volume-register` in the volume's namespace.
    ///
    /// - 500: The volume is invalid, or a policy refuses it.
    Put "/v1/volume/host/register" Write [InHandler] => volumes::register(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    /// Read a host volume
    ///
    /// - 404: The volume is unknown.
    Get "/v1/volume/host/:volume" Read [Namespace(&[HostVolumeRead])] => volumes::read(volume),
        query("@read").answers(&[Json(HostVolume::schema)]);
    /// Delete a host volume
    ///
    /// Removes the data of a volume that was created, and leaves that of a registered one.
    ///
    /// - 500: The volume is unknown, or allocations use it.
    Delete "/v1/volume/host/:volume" Write [Namespace(&[HostVolumeDelete])] => volumes::delete(volume),
        query("namespace").answers(&[Json(HostVolumeDeleted::schema)]);
    Other "/v1/volume/csi/:volume/:endpoint" Local [Public] => unsupported::no_resource();
    /// List CSI plugins
    ///
    /// With `type=csi` the list is always empty, because Drover runs no CSI plugins.
    Get "/v1/plugins" Read [Cluster(Scope::Plugin, List)] => unsupported::plugins(),
        query("@read @page type").answers(&[Json(Vec::<()>::schema)]);
    /// Fails as in a Nomad cluster without CSI plugins, because Drover runs none.
    Get "/v1/plugin/csi/:plugin" Read [PLUGIN_READ] => unsupported::plugin(),
        query("@read").always_fails();
};
