//! The `disconnect` block: how allocations behave while their node is disconnected.

use crate::wire::{Ns, wire};

wire! {
    /// What becomes of the allocations on a node that loses contact with the servers. Without it, they are lost and
    /// replaced at once.
    Disconnect {
        /// How long an allocation stays `unknown` before it is `lost`. It cannot be combined with `StopOnClientAfter`.
        "LostAfter" lost_after: Option<Ns>,
        /// Which allocation stays if the node returns after a replacement has started: `best_score`, `keep_original`,
        /// `keep_replacement` or `longest_running`.
        "Reconcile" reconcile: Option<super::Reconcile>,
        /// If false, the servers replace the allocation only after an operator stops it.
        "Replace" replace: Option<bool>,
        /// The node stops the allocation after this long without contact, and only then do the servers replace it.
        "StopOnClientAfter" stop_on_client_after: Option<Ns>,
    }
}
