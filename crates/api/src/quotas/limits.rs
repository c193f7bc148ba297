//! Converts between the API's fields of a limit and the model's amounts by dimension.

use model::quota::{
    Amounts, CORES, COUNT, CPU, DEVICE, HOST_VOLUMES, MEMORY, MEMORY_MAX, Quota, RegionLimits, VARIABLES,
};
use sorting::Inserted;

use super::{QuotaDevice, QuotaLimit, QuotaResources, QuotaSpec, QuotaStorage};

/// Node pools in one quota, and devices in one limit.
const ENTRIES_MAX: usize = 256;

impl QuotaSpec {
    /// The quota for a cluster in `region`, which knows the `others`.
    ///
    /// # Errors
    /// Every validation error. A limit for an unknown region is one, because it would limit nothing.
    pub fn into_model(self, region: &str, others: &[String]) -> Result<Quota, Vec<String>> {
        let mut quota = Quota { name: self.name, description: self.description, ..Quota::default() };
        let mut faults = Vec::new();
        for limit in self.limits.into_iter().flatten() {
            let name = limit.region.clone();
            let limits = limit.into_model(&mut faults);
            if name != region && !others.contains(&name) {
                let known =
                    if others.is_empty() { String::new() } else { format!(", and it knows {others:?}") };
                faults.push(format!(
                    "limit for region {name:?}, but this cluster's region is {region:?}{known}"
                ));
            } else if quota.elsewhere.insert(name.clone(), limits).is_some() {
                faults.push(format!("more than one limit for region {name:?}"));
            }
        }
        faults.extend(quota.faults());
        if faults.is_empty() { Ok(quota.in_region(region)) } else { Err(faults) }
    }
}

impl QuotaLimit {
    fn into_model(self, faults: &mut Vec<String>) -> RegionLimits {
        let mut whole = self.region_limit.unwrap_or_default();
        let storage = whole.storage.get_or_insert_default();
        storage.variables_mb = storage.variables_mb.filter(|limit| *limit != 0).or(self.variables_limit);
        let mut own = RegionLimits { limits: whole.limits(faults), ..RegionLimits::default() };
        for pool in whole.node_pools.iter().flatten() {
            let (name, limits) = (&pool.node_pool, pool.limits(faults));
            if limits.contains_key(VARIABLES) || limits.contains_key(HOST_VOLUMES) {
                faults.push(format!("node pool {name:?}: storage can only be limited for the whole region"));
            }
            own.pool_limits.insert(name.to_owned(), limits);
        }
        if own.pool_limits.len() > ENTRIES_MAX {
            faults.push(format!("limits for more than {ENTRIES_MAX} node pools"));
        }
        own
    }
}

impl QuotaResources {
    fn limits(&self, faults: &mut Vec<String>) -> Amounts {
        let storage = self.storage.clone().unwrap_or_default();
        let fields = [
            (COUNT, self.count),
            (CPU, self.cpu),
            (CORES, self.cores),
            (MEMORY, self.memory_mb),
            (MEMORY_MAX, self.memory_max_mb),
            (VARIABLES, storage.variables_mb),
            (HOST_VOLUMES, storage.host_volumes_mb),
        ];
        let set =
            fields.into_iter().filter_map(|(name, limit)| Some((name, limit.filter(|limit| *limit != 0)?)));
        let mut limits: Amounts = set.map(|(name, limit)| (name.to_owned(), limit.max(0))).inserted();
        let devices = self.devices.as_deref().unwrap_or_default();
        if devices.len() > ENTRIES_MAX {
            faults.push(format!("limits for more than {ENTRIES_MAX} devices"));
        }
        for QuotaDevice { name, count } in devices.iter().take(ENTRIES_MAX) {
            match count.filter(|_| !name.is_empty()) {
                Some(count) => limits.extend([(format!("{DEVICE}{name}"), count.max(0))]),
                None => faults.push(format!("device {name:?} needs a name and a count")),
            }
        }
        limits
    }
}

/// The model's limits with -1 for those that allow nothing.
pub(super) fn as_written(limits: &Amounts) -> Amounts {
    let written =
        |dimension: &str, limit| if limit == 0 && !dimension.starts_with(DEVICE) { -1 } else { limit };
    limits.iter().map(|(dimension, limit)| (dimension.clone(), written(dimension, *limit))).inserted()
}

impl From<&Amounts> for QuotaResources {
    fn from(amounts: &Amounts) -> Self {
        let of = |dimension: &str| Some(amounts.get(dimension).copied().unwrap_or(0));
        let devices = amounts.iter().filter_map(|(dimension, count)| {
            Some(QuotaDevice { name: dimension.strip_prefix(DEVICE)?.to_owned(), count: Some(*count) })
        });
        QuotaResources {
            count: of(COUNT),
            cpu: of(CPU),
            cores: of(CORES),
            memory_mb: of(MEMORY),
            memory_max_mb: of(MEMORY_MAX),
            devices: Some(devices.collect::<Vec<_>>()).filter(|devices| !devices.is_empty()),
            storage: Some(QuotaStorage { host_volumes_mb: of(HOST_VOLUMES), variables_mb: of(VARIABLES) }),
            ..QuotaResources::default()
        }
    }
}
