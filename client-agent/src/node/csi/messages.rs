//! Converts between the model and the messages of the specification. Pure.

use model::csi::call::{ExternalVolume, Snapshot};
use model::csi::{Topology, Volume};
use model::job::MountOptions;
use model::node::volume::VolumeCapability;
use proto::csi::capability::Form;
use proto::csi::source::Origin;
use proto::csi::{self as wire, Mode};

/// `counts_writers`: the plugin announces the two modes that say how many writers a node has.
pub(super) fn capability(
    asked: &VolumeCapability,
    options: &MountOptions,
    counts_writers: bool,
) -> wire::Capability {
    let mode = match asked.access_mode.as_str() {
        "single-node-single-writer" if counts_writers => Mode::SingleNodeSingleWriter,
        "single-node-multi-writer" if counts_writers => Mode::SingleNodeMultiWriter,
        "single-node-writer" | "single-node-single-writer" | "single-node-multi-writer" => {
            Mode::SingleNodeWriter
        }
        "single-node-reader-only" => Mode::SingleNodeReaderOnly,
        "multi-node-reader-only" => Mode::MultiNodeReaderOnly,
        "multi-node-single-writer" => Mode::MultiNodeSingleWriter,
        "multi-node-multi-writer" => Mode::MultiNodeMultiWriter,
        _ => Mode::Unknown,
    };
    let form = if asked.attachment_mode == "block-device" {
        Form::Block(wire::Nothing {})
    } else {
        Form::Mount(wire::FileSystem {
            fs_type: options.fs_type.clone(),
            mount_flags: options.mount_flags.to_vec(),
        })
    };
    wire::Capability { form: Some(form), access_mode: Some(wire::Access { mode: mode.into() }) }
}

pub(super) fn capabilities(volume: &Volume, counts_writers: bool) -> Vec<wire::Capability> {
    volume.capabilities.iter().map(|asked| capability(asked, &volume.mount_options, counts_writers)).collect()
}

/// `None` if neither bound is given.
pub(super) fn size(required_bytes: i64, limit_bytes: i64) -> Option<wire::Size> {
    (required_bytes > 0 || limit_bytes > 0).then_some(wire::Size { required_bytes, limit_bytes })
}

pub(super) fn create(volume: &Volume, counts_writers: bool) -> wire::Create {
    let named = |id: &String| (!id.is_empty()).then(|| wire::Origin { id: id.clone() });
    let origin =
        named(&volume.snapshot_id).map(Origin::Snapshot).or(named(&volume.clone_id).map(Origin::Volume));
    let places = |places: &[Topology]| -> Vec<wire::Topology> {
        places.iter().map(|place| wire::Topology { segments: place.segments.0.clone() }).collect()
    };
    let requested = volume.requested_topologies.as_ref().map(|request| wire::Topologies {
        requisite: places(&request.required),
        preferred: places(&request.preferred),
    });
    wire::Create {
        name: external_name(volume).to_owned(),
        capacity_range: size(volume.capacity_min, volume.capacity_max),
        volume_capabilities: capabilities(volume, counts_writers),
        parameters: volume.parameters.clone(),
        secrets: volume.secrets.0.clone(),
        volume_content_source: origin.map(|origin| wire::Source { origin: Some(origin) }),
        accessibility_requirements: requested.filter(|places| *places != wire::Topologies::default()),
    }
}

/// The specification requires a name.
pub(super) fn external_name(volume: &Volume) -> &str {
    if volume.name.is_empty() { &volume.id } else { &volume.name }
}

pub(super) fn topology(place: wire::Topology) -> Topology {
    Topology { segments: place.segments.into() }
}

pub(super) fn volume(volume: wire::Volume, status: wire::Whereabouts) -> ExternalVolume {
    let (snapshot_id, clone_id) = match volume.content_source.and_then(|source| source.origin) {
        Some(Origin::Snapshot(origin)) => (origin.id, String::new()),
        Some(Origin::Volume(origin)) => (String::new(), origin.id),
        None => Default::default(),
    };
    let condition = status.volume_condition.unwrap_or_default();
    ExternalVolume {
        external_id: volume.volume_id,
        capacity: volume.capacity_bytes,
        context: volume.volume_context,
        topologies: volume.accessible_topology.into_iter().map(topology).collect(),
        snapshot_id,
        clone_id,
        published_nodes: status.published_node_ids,
        abnormal: condition.abnormal,
        status: condition.message,
    }
}

pub(super) fn snapshot(snapshot: wire::Snapshot) -> Snapshot {
    Snapshot {
        id: snapshot.snapshot_id,
        external_volume_id: snapshot.source_volume_id,
        size: snapshot.size_bytes,
        create_time: snapshot.creation_time.map_or(0, |time| time.seconds),
        ready: snapshot.ready_to_use,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newer_modes_go_only_to_a_plugin_that_announces_them() {
        let number = |access_mode: &str, counts_writers| {
            let asked = VolumeCapability { access_mode: access_mode.into(), ..VolumeCapability::default() };
            capability(&asked, &MountOptions::default(), counts_writers).access_mode.unwrap().mode
        };
        let modes = ["single-node-writer", "single-node-single-writer", "single-node-multi-writer"];
        assert_eq!(modes.map(|mode| number(mode, true)), [1, 6, 7]);
        assert_eq!(modes.map(|mode| number(mode, false)), [1, 1, 1]);
    }
}
