//! Finds the `volume` blocks of a group that name one CSI volume and cannot be mounted together.

use std::collections::BTreeMap;

use super::Claim;
use crate::TaskGroup;

impl TaskGroup {
    /// The validation errors. A node attaches a volume in one way, and an allocation's blocks that agree in
    /// `read_only` share one mount.
    pub fn clashing_claims(&self) -> Vec<String> {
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
