//! Two claims of one volume in a group.

use model::TaskGroup;
use model::job::{MountOptions, VolumeRequest};

fn block(access_mode: &str, read_only: bool, fs_type: &str) -> VolumeRequest {
    VolumeRequest {
        kind: "csi".into(),
        source: "v".into(),
        access_mode: access_mode.into(),
        read_only,
        mount_options: Some(MountOptions { fs_type: fs_type.into(), ..MountOptions::default() }),
        ..VolumeRequest::default()
    }
}

#[test]
fn two_blocks_of_one_volume_must_go_together() {
    let (one, many) = ("single-node-writer", "multi-node-multi-writer");
    for (first, second, wanted) in [
        (one, block(one, true, "xfs"), None),
        (many, block(many, false, ""), None),
        (many, block("multi-node-reader-only", true, ""), None),
        (many, block(many, false, "xfs"), Some("mount options")),
        (one, block("single-node-reader-only", true, ""), Some("access mode, or multi-node modes")),
        (
            one,
            VolumeRequest { attachment_mode: "block-device".into(), ..block(one, true, "") },
            Some("attachment mode"),
        ),
        (one, VolumeRequest { source: "w".into(), ..block(many, false, "xfs") }, None),
    ] {
        let mut group = TaskGroup::default();
        group.volumes.extend([("a".to_owned(), block(first, false, "")), ("b".to_owned(), second)]);
        let faults = group.clashing_claims();
        assert_eq!(faults.first().and_then(|fault| fault.split("the same ").nth(1)), wanted);
    }
}
