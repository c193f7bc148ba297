//! Shows tests what Consul would be sent.

use std::sync::Arc;

use serde_json::Value;

use super::registrations::{CheckResults, Wanted};
use crate::peers::services::ActiveServices;

struct Unheard;

impl CheckResults for Unheard {
    fn await_consul(&self, _: &str, _: bool) {}
}

/// The body of each registration.
pub(crate) fn bodies(services: ActiveServices) -> Value {
    let wanted = Wanted { alloc: Default::default(), services, results: Arc::new(Unheard) };
    wanted.entries("").into_iter().map(|entry| entry.body).collect()
}
