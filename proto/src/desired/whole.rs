//! The desired set for an agent of 0.2, which needs it in one message, with a copy of the volume in each grant.

use std::collections::BTreeMap;

use model::AllocId;
use model::codec::encode;
use model::csi::Trouble;
use model::csi::grant::{Grant, NodeVolumes, Verdict};
use sorting::SliceOrder;

use super::{DesiredAlloc, to_message};
use crate::v1::DesiredSet;

/// Grants beyond this many bytes tell their allocations to wait.
const GRANTS_BYTES: usize = 8 << 20;
/// Grants beyond this many bytes are left out, which makes their allocations wait without a reason.
const ALL_BYTES: usize = 10 << 20;

pub(super) fn message(
    index: u64,
    allocs: &BTreeMap<AllocId, DesiredAlloc>,
    volumes: NodeVolumes,
) -> DesiredSet {
    let allocs = allocs.iter().map(|(id, alloc)| to_message(*id, *alloc)).collect();
    let volumes = encode(&NodeVolumes { grants: fitted(volumes.grants), ..volumes }).into();
    DesiredSet { index, allocs, volumes, ..DesiredSet::default() }
}

/// The namespaces that need the least room get it first.
fn fitted(mut grants: Vec<Grant>) -> Vec<Grant> {
    let mut needs = BTreeMap::<String, usize>::new();
    for grant in &grants {
        let need = needs.entry(grant.volume.namespace.clone()).or_default();
        // Counting on would take as long as sending them all.
        *need += if *need < GRANTS_BYTES { encode(grant).len() } else { 0 };
    }
    grants.order_by_key(|grant| needs.get(&grant.volume.namespace).copied());
    let why = "the node's volumes are too large for its agent of 0.2; upgrade the agent";
    let mut bytes = 0;
    let fit = |mut grant: Grant| {
        if bytes > GRANTS_BYTES {
            grant.verdict = Verdict::Hindered(Trouble::new("waiting to mount", why));
        }
        bytes += encode(&grant).len();
        (bytes <= ALL_BYTES).then_some(grant)
    };
    grants.into_iter().map_while(fit).collect()
}
