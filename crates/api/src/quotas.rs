//! Types of the quotas API. In a limit, 0 means unlimited and a negative number allows nothing.

mod limits;

use std::collections::BTreeMap;

use model::codec::encode;
use model::quota::{Amounts, DEVICE, HOST_VOLUMES, Quota};
use sorting::{Inserted, SliceOrder};

use crate::namespaces::hash;
use crate::shape::shape;

shape! {
    /// Limits on what the namespaces that name this quota may use together.
    QuotaSpec {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        /// The limits, one for each region. A region without one is unlimited.
        "Limits" limits: Option<Vec<QuotaLimit>>,
        "ModifyIndex" modify_index: u64,
        /// The name of the quota.
        "Name" name: String,
    }
    /// The limits of one region, or their usage.
    QuotaLimit {
        "Hash" hash: Option<String>,
        /// The region that enforces the limit.
        "Region" region: String,
        /// The amounts.
        "RegionLimit" region_limit: Option<QuotaResources>,
        /// The older name of `Storage.VariablesMB`.
        "VariablesLimit" variables_limit: Option<i64>,
    }
    /// Amounts in a quota. As a limit, 0 or null means unlimited, and -1 allows nothing.
    QuotaResources {
        /// CPU time, in MHz, including reserved cores.
        "CPU" cpu: Option<i64>,
        /// Reserved cores.
        "Cores" cores: Option<i64>,
        /// The number of allocations. Nomad does not have this field.
        "Count" count: Option<i64>,
        /// Devices by kind.
        "Devices" devices: Option<Vec<QuotaDevice>>,
        /// Reserved memory, in MiB.
        "MemoryMB" memory_mb: Option<i64>,
        /// The memory that tasks may use at most, in MiB.
        "MemoryMaxMB" memory_max_mb: Option<i64>,
        /// In an entry of `NodePools`, the name of the pool.
        "NodePool" node_pool: String = empty,
        /// Further amounts for the jobs of single node pools.
        "NodePools" node_pools: Option<Vec<QuotaResources>>,
        /// Variables and host volumes.
        "Storage" storage: Option<QuotaStorage>,
    }
    /// An amount of devices in a quota.
    QuotaDevice {
        /// The number of devices. As a limit, 0 allows none.
        "Count" count: Option<i64>,
        /// The kind of device: `type`, `vendor/type` or `vendor/type/model`.
        "Name" name: String,
    }
    /// Amounts of storage in a quota.
    QuotaStorage {
        /// The capacity that dynamic host volumes ask for, in MiB.
        "HostVolumesMB" host_volumes_mb: Option<i64>,
        /// The encrypted items of variables, in MiB.
        "VariablesMB" variables_mb: Option<i64>,
    }
    /// What the namespaces of a quota use.
    QuotaUsage {
        "CreateIndex" create_index: u64,
        "ModifyIndex" modify_index: u64,
        /// The name of the quota.
        "Name" name: String,
        /// The usage, by the `Hash` of each limit.
        "Used" used: BTreeMap<String, QuotaLimit>,
    }
}

impl From<&Quota> for QuotaSpec {
    fn from(quota: &Quota) -> Self {
        let mut limits = serde_json::from_str(&quota.as_written).unwrap_or_else(|_| rebuilt(quota));
        for limit in &mut limits {
            limit.hash = Some(hash_of(&quota.in_region(&limit.region)));
        }
        QuotaSpec {
            create_index: quota.create_index,
            description: quota.description.clone(),
            limits: Some(limits).filter(|limits| !limits.is_empty()),
            modify_index: quota.modify_index,
            name: quota.name.clone(),
        }
    }
}

impl QuotaUsage {
    /// `used` gives the usage of a node pool, or of the whole quota for `None`.
    pub fn new(quota: &Quota, modify_index: u64, used: impl Fn(Option<&str>) -> Amounts) -> Self {
        let usage = shown(quota, |pool, limits| {
            // Devices are listed as in the limits, used or not.
            let mut amounts: Amounts = limits.keys().map(|dimension| (dimension.clone(), 0)).inserted();
            amounts.extend(used(pool));
            amounts.retain(|dimension, _| !dimension.starts_with(DEVICE) || limits.contains_key(dimension));
            amounts
        });
        let used = usage.into_iter().map(|usage| (usage.hash.clone().unwrap_or_default(), usage)).inserted();
        QuotaUsage { create_index: quota.create_index, modify_index, name: quota.name.clone(), used }
    }
}

/// The limits of a quota that an earlier release has stored, by region.
fn rebuilt(quota: &Quota) -> Vec<QuotaLimit> {
    let abroad: Vec<_> = quota.elsewhere.keys().map(|region| quota.in_region(region)).collect();
    let in_regions = abroad.iter().chain([quota]);
    let mut limits: Vec<_> =
        in_regions.filter_map(|quota| shown(quota, |_, amounts| limits::as_written(amounts))).collect();
    limits.order_by(|one, other| one.region.cmp(&other.region));
    limits
}

fn hash_of(quota: &Quota) -> String {
    hash(&encode(&Quota { create_index: 0, modify_index: 0, as_written: String::new(), ..quota.clone() }))
}

/// The quota's entry for its region, with the numbers that `amounts` gives for a pool and its limits.
fn shown(quota: &Quota, amounts: impl Fn(Option<&str>, &Amounts) -> Amounts) -> Option<QuotaLimit> {
    let pools = quota.pool_limits.iter().map(|(pool, limits)| {
        let shown = QuotaResources::from(&amounts(Some(pool), limits));
        let storage = shown.storage.filter(|_| limits.contains_key(HOST_VOLUMES));
        QuotaResources { node_pool: pool.clone(), storage, ..shown }
    });
    let whole = QuotaResources {
        node_pools: (!quota.pool_limits.is_empty()).then(|| pools.collect()),
        ..QuotaResources::from(&amounts(None, &quota.limits))
    };
    (!quota.region.is_empty()).then(|| QuotaLimit {
        hash: Some(hash_of(quota)),
        region: quota.region.clone(),
        variables_limit: Some(whole.variables_mb()),
        region_limit: Some(whole),
    })
}
