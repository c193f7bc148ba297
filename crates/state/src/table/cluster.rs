//! The tables of namespaces, quotas, node pools, Sentinel policies, other regions and cluster-wide configurations.

use std::sync::Arc;

use imbl::OrdMap;
use model::quota::{Quota, Usage};
use model::region::Region;
use model::sentinel::SentinelPolicy;
use model::takeover::Takeover;
use model::{AutopilotConfiguration, Namespace, NodePool, SchedulerConfiguration};

use super::named::Named;

#[derive(Debug, Clone, Default)]
pub(crate) struct Cluster {
    pub(crate) namespaces: Named<Namespace>,
    pub(crate) quotas: Named<Quota>,
    /// What each quota's allocations use. Rebuilt on load, never stored.
    pub(crate) quota_usage: OrdMap<String, Arc<Usage>>,
    pub(crate) pools: Named<NodePool>,
    pub(crate) sentinel_policies: Named<SentinelPolicy>,
    pub(crate) regions: Named<Region>,
    /// The id of the authoritative region's cluster, once this one has begun to copy it.
    pub(crate) followed: Option<Arc<String>>,
    /// The nodes use the Consul beside them, although no configuration names it.
    pub(crate) has_taken_consul: bool,
    /// `None` until a backup is restored.
    pub(crate) takeover: Option<Arc<Takeover>>,
    /// `None` until the first leader has begun.
    pub(crate) scheduler: Option<Arc<SchedulerConfiguration>>,
    /// `None` until the first leader has begun.
    pub(crate) autopilot: Option<Arc<AutopilotConfiguration>>,
}
