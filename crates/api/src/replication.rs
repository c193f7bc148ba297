//! What a region says about copying from the authoritative region.

use crate::shape::shape;

shape! {
    /// How this region replicates policies, global tokens, namespaces and node pools from the authoritative region.
    ReplicationStatus {
        /// The region that this one replicates from. Empty if it replicates from none.
        "AuthoritativeRegion" authoritative_region: String,
        /// Why nothing is being copied. Empty while all is well.
        "Error" error: String,
        /// The objects that the authoritative region does not have, and that stay here while they are in use.
        "Kept" kept: Vec<String>,
        /// This region's own objects that will be deleted or replaced at `LosingAt`. At most 1,000 are listed.
        "Losing" losing: Vec<String>,
        /// When the objects in `Losing` are lost, in RFC 3339. Empty if there are none.
        "LosingAt" losing_at: String,
        /// True while this region has all that the authoritative region has sent.
        "UpToDate" up_to_date: bool,
    }
}
