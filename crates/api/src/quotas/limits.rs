//! Converts between the API's fields of a limit and the model's amounts by dimension.

use model::quota::{
    Amounts, CORES, COUNT, CPU, DEVICE, HOST_VOLUMES, MEMORY, MEMORY_MAX, Quota, RegionLimits, VARIABLES,
};
use sorting::Inserted;

use super::{QuotaDevice, QuotaLimit, QuotaResources, QuotaSpec, QuotaStorage};

/// Node pools in one quota, and devices in one limit.
const ENTRIES_MAX: usize = 256;

impl QuotaSpec {
    /// A limit that was read has its hash, and the limit on variables under both names. If its writer has changed only
    /// one of them, that one counts.
    pub fn settle_edits(&mut self, stored: &QuotaSpec) {
        for limit in self.limits.iter_mut().flatten().filter(|limit| limit.hash.is_some()) {
            let Some(was) = stored.limits.iter().flatten().find(|was| was.hash == limit.hash) else {
                continue;
            };
            let whole = limit.region_limit.get_or_insert_default();
            if Some(whole.variables_mb()) != was.variables_limit {
                limit.variables_limit = limit.variables_limit.filter(|_| whole.storage.is_none());
            } else if let (Some(storage), Some(edited)) = (&mut whole.storage, limit.variables_limit) {
                storage.variables_mb = Some(edited);
            }
        }
    }

    /// The quota for a cluster in `region`, which knows the `others`.
    ///
    /// # Errors
    /// Every validation error. A limit for an unknown region is one, because it would limit nothing.
    pub fn into_model(self, region: &str, others: &[String]) -> Result<Quota, Vec<String>> {
        let mut quota = Quota { name: self.name, description: self.description, ..Quota::default() };
        let mut faults = Vec::new();
        let mut written = self.limits.unwrap_or_default();
        written.iter_mut().for_each(QuotaLimit::fill);
        quota.as_written = serde_json::to_string(&written).map_err(|error| vec![error.to_string()])?;
        for limit in written {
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
    /// Gives both names of the limit on variables one value, and each missing number a 0.
    fn fill(&mut self) {
        let whole = self.region_limit.get_or_insert_default();
        if whole.variables_mb() == 0 && self.variables_limit.is_some_and(|limit| limit != 0) {
            whole.storage.get_or_insert_default().variables_mb = self.variables_limit;
        }
        (self.hash, self.variables_limit) = (None, Some(whole.variables_mb()));
        whole.fill();
    }

    fn into_model(self, faults: &mut Vec<String>) -> RegionLimits {
        let whole = self.region_limit.unwrap_or_default();
        let mut own = RegionLimits { limits: whole.limits(faults), ..RegionLimits::default() };
        for pool in whole.node_pools.iter().flatten().take(ENTRIES_MAX + 1) {
            let name = &pool.node_pool;
            if pool.node_pools.iter().flatten().next().is_some() {
                faults.push(format!("node pool {name:?} cannot have node pools of its own"));
            }
            if own.pool_limits.insert(name.to_owned(), pool.limits(faults)).is_some() {
                faults.push(format!("more than one limit for node pool {name:?}"));
            }
        }
        if own.pool_limits.len() > ENTRIES_MAX {
            faults.push(format!("limits for more than {ENTRIES_MAX} node pools"));
        }
        own
    }
}

impl QuotaResources {
    pub(super) fn variables_mb(&self) -> i64 {
        self.storage.as_ref().and_then(|storage| storage.variables_mb).unwrap_or(0)
    }

    fn fill(&mut self) {
        let storage = self
            .storage
            .iter_mut()
            .flat_map(|storage| [&mut storage.variables_mb, &mut storage.host_volumes_mb]);
        let numbers =
            [&mut self.count, &mut self.cpu, &mut self.cores, &mut self.memory_mb, &mut self.memory_max_mb];
        numbers.into_iter().chain(storage).for_each(|number| *number = number.or(Some(0)));
        self.node_pools.iter_mut().flatten().for_each(QuotaResources::fill);
    }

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
                Some(count) => {
                    if limits.insert(format!("{DEVICE}{name}"), count.max(0)).is_some() {
                        faults.push(format!("more than one limit for device {name:?}"));
                    }
                }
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
