//! Converts between the API's fields of a limit and the model's amounts by dimension.

use model::quota::{Amounts, CORES, COUNT, CPU, DEVICE, HOST_VOLUMES, MEMORY, MEMORY_MAX, Quota, VARIABLES};

use super::{QuotaDevice, QuotaResources, QuotaSpec, QuotaStorage};

/// Node pools in one quota, and devices in one limit.
const ENTRIES_MAX: usize = 256;

impl QuotaSpec {
    /// The quota for a cluster in `region`.
    ///
    /// # Errors
    /// Every validation error. A limit for another region is one, because it would limit nothing.
    pub fn into_model(self, region: &str) -> Result<Quota, Vec<String>> {
        let mut quota = Quota { name: self.name, description: self.description, ..Quota::default() };
        let mut faults = Vec::new();
        for limit in self.limits.into_iter().flatten() {
            if limit.region != region {
                faults.push(format!(
                    "limit for region {:?}, but this cluster's region is {region:?}",
                    limit.region
                ));
            } else if !std::mem::replace(&mut quota.region, limit.region).is_empty() {
                faults.push(format!("more than one limit for region {region:?}"));
            }
            let mut whole = limit.region_limit.unwrap_or_default();
            let storage = whole.storage.get_or_insert_default();
            storage.variables_mb = storage.variables_mb.filter(|limit| *limit != 0).or(limit.variables_limit);
            quota.limits = whole.limits(&mut faults);
            for pool in whole.node_pools.iter().flatten() {
                let name = &pool.node_pool;
                let limits = pool.limits(&mut faults);
                if limits.contains_key(VARIABLES) || limits.contains_key(HOST_VOLUMES) {
                    faults.push(format!(
                        "node pool {name:?}: storage can only be limited for the whole region"
                    ));
                }
                quota.pool_limits.insert(name.to_owned(), limits);
            }
        }
        if quota.pool_limits.len() > ENTRIES_MAX {
            faults.push(format!("limits for more than {ENTRIES_MAX} node pools"));
        }
        faults.extend(quota.faults());
        if faults.is_empty() { Ok(quota) } else { Err(faults) }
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
        let mut limits: Amounts = set.map(|(name, limit)| (name.to_owned(), limit.max(0))).collect();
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
    limits.iter().map(|(dimension, limit)| (dimension.clone(), written(dimension, *limit))).collect()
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
