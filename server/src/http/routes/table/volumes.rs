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
    Get "/v1/volumes" Read [InHandler] => volumes::list(),
        query("@read @page type node_id node_pool").answers(&[Json(Vec::<DynamicVolume>::schema)]);
    Put "/v1/volumes" Local [CSI_WRITE] => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    Get "/v1/volume/csi/:volume" Read [Namespace(&[CsiReadVolume, CsiMountVolume, ReadJob])] => unsupported::volume(),
        query("@read").always_fails();
    Put "/v1/volume/csi/:volume" Local [CSI_WRITE] => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    Delete "/v1/volume/csi/:volume" Local [Namespace(&[CsiWriteVolume])] => unsupported::delete_volume(volume),
        query("namespace").always_fails();
    Put "/v1/volume/host/create" Write [InHandler] => volumes::create(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    Put "/v1/volume/host/register" Write [InHandler] => volumes::register(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    Get "/v1/volume/host/:volume" Read [Namespace(&[HostVolumeRead])] => volumes::read(volume),
        query("@read").answers(&[Json(HostVolume::schema)]);
    Delete "/v1/volume/host/:volume" Write [Namespace(&[HostVolumeDelete])] => volumes::delete(volume),
        query("namespace").answers(&[Json(HostVolumeDeleted::schema)]);
    Other "/v1/volume/csi/:volume/:endpoint" Local [Public] => unsupported::no_resource();
    Get "/v1/plugins" Read [Cluster(Scope::Plugin, List)] => unsupported::plugins(),
        query("@read @page type").answers(&[Json(Vec::<()>::schema)]);
    Get "/v1/plugin/csi/:plugin" Read [PLUGIN_READ] => unsupported::plugin(),
        query("@read").always_fails();
};
