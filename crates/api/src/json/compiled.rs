//! Has the decoders of the large types compiled in this crate.
//!
//! The compiler makes a copy of generic code in each crate that uses it, unless a crate below has that copy already.
//! The server, the pages and the commands lie side by side, so without this list each would get its own.

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{agent, allocations, client, csi, deployments, evaluations, job, nodes, plan, volumes};

/// The types that several crates decode. Each brings the types of its fields.
#[doc(hidden)]
pub static DECODERS: &[fn(&Value) -> bool] = &[
    decodes::<agent::Members>,
    decodes::<allocations::AllocStub>,
    decodes::<allocations::Allocation>,
    decodes::<client::AllocUsage>,
    decodes::<client::HostStats>,
    decodes::<csi::Volume>,
    decodes::<deployments::Deployment>,
    decodes::<evaluations::Evaluation>,
    decodes::<job::Job>,
    decodes::<nodes::NodeStub>,
    decodes::<plan::PlanResponse>,
    decodes::<volumes::HostVolume>,
];

fn decodes<T: DeserializeOwned>(value: &Value) -> bool {
    super::from_value::<T>(value).is_ok()
}
