//! Types of the quotas API. In a limit, 0 means unlimited and a negative number allows nothing.

mod limits;

use std::collections::BTreeMap;

use model::codec::encode;
use model::quota::{Amounts, DEVICE, Quota};

use crate::namespaces::hash;
use crate::shape::shape;

shape! {
    QuotaSpec {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Limits" limits: Option<Vec<QuotaLimit>>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
    }
    /// The limits of one region, or their usage. `VariablesLimit` is the older name of `Storage.VariablesMB`.
    QuotaLimit {
        "Hash" hash: Option<String>,
        "Region" region: String,
        "RegionLimit" region_limit: Option<QuotaResources>,
        "VariablesLimit" variables_limit: Option<i64>,
    }
    /// `Count`, the number of allocations, is Drover's own. `NodePool` names an entry of `NodePools`.
    QuotaResources {
        "CPU" cpu: Option<i64>,
        "Cores" cores: Option<i64>,
        "Count" count: Option<i64>,
        "Devices" devices: Option<Vec<QuotaDevice>>,
        "MemoryMB" memory_mb: Option<i64>,
        "MemoryMaxMB" memory_max_mb: Option<i64>,
        "NodePool" node_pool: String = empty,
        "NodePools" node_pools: Option<Vec<QuotaResources>>,
        "Storage" storage: Option<QuotaStorage>,
    }
    /// Here a count of 0 allows nothing.
    QuotaDevice { "Count" count: Option<i64>, "Name" name: String }
    QuotaStorage { "HostVolumesMB" host_volumes_mb: Option<i64>, "VariablesMB" variables_mb: Option<i64> }
    /// `Used` has the hashes of the limits as its keys.
    QuotaUsage {
        "CreateIndex" create_index: u64,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Used" used: BTreeMap<String, QuotaLimit>,
    }
}

impl From<&Quota> for QuotaSpec {
    fn from(quota: &Quota) -> Self {
        QuotaSpec {
            create_index: quota.create_index,
            description: quota.description.clone(),
            limits: shown(quota, |_, limits| limits::as_written(limits)).map(|limit| vec![limit]),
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
            let mut amounts: Amounts = limits.keys().map(|dimension| (dimension.clone(), 0)).collect();
            amounts.extend(used(pool));
            amounts.retain(|dimension, _| !dimension.starts_with(DEVICE) || limits.contains_key(dimension));
            amounts
        });
        let used = usage.into_iter().map(|usage| (usage.hash.clone().unwrap_or_default(), usage)).collect();
        QuotaUsage { create_index: quota.create_index, modify_index, name: quota.name.clone(), used }
    }
}

/// The quota's entry for its region, with the numbers that `amounts` gives for a pool and its limits.
fn shown(quota: &Quota, amounts: impl Fn(Option<&str>, &Amounts) -> Amounts) -> Option<QuotaLimit> {
    let pools = quota.pool_limits.iter().map(|(pool, limits)| QuotaResources {
        node_pool: pool.clone(),
        storage: None,
        ..QuotaResources::from(&amounts(Some(pool), limits))
    });
    let whole = QuotaResources {
        node_pools: (!quota.pool_limits.is_empty()).then(|| pools.collect()),
        ..QuotaResources::from(&amounts(None, &quota.limits))
    };
    (!quota.region.is_empty()).then(|| QuotaLimit {
        hash: Some(hash(&encode(&Quota { create_index: 0, modify_index: 0, ..quota.clone() }))),
        region: quota.region.clone(),
        variables_limit: whole.storage.as_ref().and_then(|storage| storage.variables_mb),
        region_limit: Some(whole),
    })
}
