//! Routes for host volumes, CSI volumes and CSI plugins.

use api::openapi::Content::Json;
use api::openapi::query;
use api::volumes::{HostVolume, HostVolumeDeleted, HostVolumeRequest, HostVolumeWritten, VolumesRequest};
use model::node::DynamicVolume;
use model::openapi_schema::Described;

use super::rows;
use crate::http::routes::{Access, Row, Verb};
use crate::http::{unsupported, volumes};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/volumes" Read "" => volumes::list(),
        query("@read @page type node_id node_pool").answers(&[Json(Vec::<DynamicVolume>::schema)]);
    Put "/v1/volumes" Local "" => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    Get "/v1/volume/csi/:volume" Read "" => unsupported::volume(),
        query("@read").always_fails();
    Put "/v1/volume/csi/:volume" Local "" => unsupported::put_volumes(),
        query("namespace").takes(VolumesRequest::schema).always_fails();
    Delete "/v1/volume/csi/:volume" Local "" => unsupported::delete_volume(volume),
        query("namespace").always_fails();
    Put "/v1/volume/host/create" Write "host-volume-create" => volumes::create(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    Put "/v1/volume/host/register" Write "host-volume-register" => volumes::register(),
        query("namespace").takes(HostVolumeRequest::schema).answers(&[Json(HostVolumeWritten::schema)]);
    Get "/v1/volume/host/:volume" Read "host-volume-read" => volumes::read(volume),
        query("@read").answers(&[Json(HostVolume::schema)]);
    Delete "/v1/volume/host/:volume" Write "host-volume-delete" => volumes::delete(volume),
        query("namespace").answers(&[Json(HostVolumeDeleted::schema)]);
    Other "/v1/volume/csi/:volume/:endpoint" Local "" => unsupported::no_resource();
    Get "/v1/plugins" Read "" => unsupported::plugins(),
        query("@read @page type").answers(&[Json(Vec::<()>::schema)]);
    Get "/v1/plugin/csi/:plugin" Read "" => unsupported::plugin(),
        query("@read").always_fails();
};
