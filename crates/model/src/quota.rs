//! A quota, which limits what the namespaces that name it may use together.

mod budget;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use budget::{Budget, Usage};

use crate::AllocatedResources;
use crate::name_rules::{check_description, check_name};
use crate::resources::fit::ResourceAmount;

/// Amounts by dimension. The names below are stored, and users read them in refusals.
pub type Amounts = BTreeMap<String, i64>;

/// Allocations.
pub const COUNT: &str = "count";
/// MHz, with those of reserved cores.
pub const CPU: &str = "cpu";
/// Reserved cores.
pub const CORES: &str = "cores";
/// MiB that tasks reserve.
pub const MEMORY: &str = "memory";
/// MiB that tasks may grow to.
pub const MEMORY_MAX: &str = "memory_max";
/// MiB of encrypted variables.
pub const VARIABLES: &str = "variables";
/// MiB of dynamic host volumes.
pub const HOST_VOLUMES: &str = "host_volumes";
/// Followed by `type`, `vendor/type` or `vendor/type/model`: instances of such devices.
pub const DEVICE: &str = "device ";

/// In all limits, a missing dimension is unlimited and 0 allows nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Quota {
    pub name: String,
    pub description: String,
    /// This cluster's region; empty if the quota has no limits for it.
    pub region: String,
    pub limits: Amounts,
    /// Further limits for the jobs of single node pools.
    pub pool_limits: BTreeMap<String, Amounts>,
    /// The limits of other regions, by their names. Each region enforces its own.
    pub elsewhere: BTreeMap<String, RegionLimits>,
    /// The JSON of all regions' limits with the order and the blocks that their author gave them, because Terraform
    /// takes any other form for a change. Nothing is enforced from it. Empty in quotas of earlier releases.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub as_written: String,
    pub create_index: u64,
    pub modify_index: u64,
}

/// What [`Quota::limits`] and [`Quota::pool_limits`] are in one region.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RegionLimits {
    pub limits: Amounts,
    pub pool_limits: BTreeMap<String, Amounts>,
}

impl Quota {
    /// The same quota as a cluster in `region` stores it.
    pub fn in_region(&self, region: &str) -> Quota {
        let mut elsewhere = self.elsewhere.clone();
        if !self.region.is_empty() {
            let own = RegionLimits { limits: self.limits.clone(), pool_limits: self.pool_limits.clone() };
            elsewhere.insert(self.region.clone(), own);
        }
        let (region, RegionLimits { limits, pool_limits }) =
            elsewhere.remove_entry(region).unwrap_or_default();
        Quota { region, limits, pool_limits, elsewhere, ..self.clone() }
    }

    /// The quota's validation errors.
    pub fn faults(&self) -> Vec<String> {
        let name = check_name(&self.name, true).map_err(|_| {
            format!("invalid name \"{}\". Must match regex ^[a-zA-Z0-9-_]{{1,128}}$", self.name)
        });
        let description = check_description(&self.description).map_err(|fault| fault.to_string());
        let abroad = self.elsewhere.values().flat_map(|region| region.pool_limits.keys());
        let pools = self.pool_limits.keys().chain(abroad).filter(|pool| check_name(pool, true).is_err());
        let pools = pools.map(|pool| format!("invalid node pool \"{pool}\""));
        name.err().into_iter().chain(description.err()).chain(pools).collect()
    }

    /// Checks that `bytes` in all are within the limit of [`VARIABLES`] or [`HOST_VOLUMES`], for a node pool or
    /// for the whole region.
    ///
    /// # Errors
    /// A sentence that names the quota and its limit.
    pub fn check_storage(&self, pool: Option<&str>, dimension: &str, bytes: u64) -> Result<(), String> {
        let limits = pool.map_or(Some(&self.limits), |pool| self.pool_limits.get(pool));
        match limits
            .and_then(|limits| limits.get(dimension))
            .and_then(|limit| exhausted(dimension, mebibytes(bytes), *limit))
        {
            Some(why) => Err(format!("quota \"{}\" exceeded: {why}", self.name)),
            None => Ok(()),
        }
    }
}

/// Bytes as MiB, rounded up.
pub fn mebibytes(bytes: u64) -> i64 {
    i64::try_from(bytes.div_ceil(1 << 20)).unwrap_or(i64::MAX)
}

/// Nomad's sentence for an exceeded limit, if `needed` exceeds it.
fn exhausted(dimension: &str, needed: i64, limit: i64) -> Option<String> {
    (needed > limit).then(|| format!("{dimension} exhausted ({needed} needed > {limit} limit)"))
}

/// What one allocation counts for, without zeros. A device counts under each of its three names.
fn amounts(resources: &AllocatedResources) -> Amounts {
    let reserved = ResourceAmount::of_alloc(resources);
    let mut amounts = Amounts::new();
    add(&mut amounts, COUNT, 1);
    add(&mut amounts, CPU, reserved.cpu);
    add(&mut amounts, MEMORY, reserved.memory_mb);
    add(&mut amounts, MEMORY_MAX, reserved.memory_mb);
    for task in resources.tasks.values() {
        // A task without a maximum could take any node's memory, so it counts as a pebibyte.
        let growth = if task.memory_max_mb < 0 { i64::MAX } else { task.memory_max_mb - task.memory_mb };
        add(&mut amounts, MEMORY_MAX, growth.clamp(0, 1 << 30));
        add(&mut amounts, CORES, task.cores.len() as i64);
        for device in &task.devices {
            let (vendor, kind, model) = (&device.vendor, &device.kind, &device.name);
            for name in [kind.clone(), format!("{vendor}/{kind}"), format!("{vendor}/{kind}/{model}")] {
                add(&mut amounts, &format!("{DEVICE}{name}"), device.device_ids.len() as i64);
            }
        }
    }
    amounts
}

fn add(amounts: &mut Amounts, dimension: &str, amount: i64) {
    match amounts.get(dimension).unwrap_or(&0).saturating_add(amount) {
        0 => amounts.remove(dimension),
        sum => amounts.insert(dimension.to_owned(), sum),
    };
}
