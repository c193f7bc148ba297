//! The `disconnect` block: how allocations behave while their node is disconnected.

use crate::wire::{Ns, wire};

wire! {
    Disconnect {
        "LostAfter" lost_after: Option<Ns>,
        "Reconcile" reconcile: Option<String>,
        "Replace" replace: Option<bool>,
        "StopOnClientAfter" stop_on_client_after: Option<Ns>,
    }
}
