//! Finds the `volume` blocks of a group that name one CSI volume and cannot be mounted together.

use std::collections::BTreeMap;

use super::Claim;
use crate::TaskGroup;

impl TaskGroup {
    /// The validation errors. A node attaches a volume in one way, and an allocation's blocks that agree in
    /// `read_only` share one mount.
    pub(crate) fn clashing_claims(&self) -> Vec<String> {
        let (mut attached, mut mounted, mut faults) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        let options = |claim: &Claim<'_>| claim.request.mount_options.clone().unwrap_or_default();
        for claim in self.csi_claims(0).filter(|claim| !claim.request.source.is_empty()) {
            let first = &*attached.entry(claim.source.clone()).or_insert_with(|| claim.clone());
            let alike =
                &*mounted.entry((claim.source.clone(), claim.access())).or_insert_with(|| claim.clone());
            let span_nodes = first.sharing().spans_nodes() && claim.sharing().spans_nodes();
            let (other, what) = if first.request.attachment_mode != claim.request.attachment_mode {
                (first, "attachment mode")
            } else if first.request.access_mode != claim.request.access_mode && !span_nodes {
                (first, "access mode, or multi-node modes")
            } else if options(alike) != options(&claim) {
                (alike, "mount options")
            } else {
                continue;
            };
            faults.push(format!(
                "volumes {:?} and {:?} name the CSI volume {:?}, so they must have the same {what}",
                other.name, claim.name, claim.request.source
            ));
        }
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::{MountOptions, VolumeRequest};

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
}
