//! Routes for host volumes, and the list of all volumes.

use api::csi::{VolumeStub, VolumesRequest, VolumesWritten};
use api::openapi::Content::Json;
use api::openapi::query;
use api::volumes::{HostVolume, HostVolumeDeleted, HostVolumeRequest, HostVolumeWritten, VolumeClaim};
use model::node::DynamicVolume;
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use super::rows;
use crate::http::handlers::{csi, volumes};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List volumes
    ///
    /// `type=host` lists the host volumes that were made at run time. `type=csi` lists CSI volumes instead.
    ///
    /// Rights: Lists the host volumes of the namespaces in which the token has `host-volume-read`. CSI volumes need
    /// `csi-list-volume`, `csi-read-volume`, `csi-mount-volume` or `list-jobs`.
    Get "/v1/volumes" Read [InHandler] => volumes::list(),
        query("@read @page type node_id node_pool plugin_id")
            .answers(&[Json(volumes_of_either_type)]);
    /// Register CSI volumes
    ///
    /// Does the same as `PUT /v1/volume/csi/:volume`.
    Put "/v1/volumes" Write [CSI_DEFINE] => csi::register(),
        query("namespace trust_id").takes(VolumesRequest::schema).answers(&[Json(VolumesWritten::schema)]);
    /// Create a host volume
    ///
    /// The servers choose a node, whose plugin makes the directory. The volume is ready when the response comes.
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
    /// List the claims that bind allocations to their data
    Get "/v1/volumes/claims" Read [Namespace(&[HostVolumeRead])] => volumes::list_claims(),
        query("@read @page job_id task_group volume_name").answers(&[Json(Vec::<VolumeClaim>::schema)]);
    /// Let an allocation go on without its data
    ///
    /// A running allocation keeps its files. Its replacement may start on an empty volume or disk.
    ///
    /// - 500: The claim is unknown.
    Delete "/v1/volumes/claim/:claim" Write [Namespace(&[HostVolumeDelete])] => volumes::delete_claim(claim),
        query("namespace");
};

fn volumes_of_either_type(registry: &mut SchemaRegistry) -> Value {
    json!({ "type": "array", "items": { "anyOf": [DynamicVolume::schema(registry), VolumeStub::schema(registry)] } })
}
