//! The tables of quotas and of their usage.

use crate::console::Console;
use crate::output;
use api::quotas::{QuotaResources, QuotaSpec, QuotaUsage};

const RESOURCES: [&str; 4] = ["CPU Usage", "Core Usage", "Memory Usage", "Memory Max Usage"];

/// Names and descriptions.
pub fn list(quotas: &[QuotaSpec]) -> String {
    if quotas.is_empty() {
        return "No quotas found".to_owned();
    }
    let mut rows = vec![["Name", "Description"]];
    rows.extend(quotas.iter().map(|quota| [&*quota.name, &*quota.description]));
    output::list(&rows)
}

/// Prints the usage beside each limit: of the region, its node pools and its devices.
pub(crate) fn print_limits(console: Console, quota: &QuotaSpec, usage: &QuotaUsage) {
    let header = |parts: &[&[&str]]| vec![parts.concat().into_iter().map(str::to_owned).collect::<Vec<_>>()];
    let mut regions =
        header(&[&["Region"], &RESOURCES, &["Variables Usage", "Host Volume Usage", "Allocations"]]);
    let mut pools = header(&[&["Region", "Node Pool"], &RESOURCES, &["Allocations"]]);
    let mut devices = header(&[&["Region", "Device Name", "Device Usage"]]);
    for entry in quota.limits.iter().flatten() {
        let used = entry.hash.as_ref().and_then(|hash| usage.used.get(hash)?.region_limit.as_ref());
        let (Some(used), Some(limit), region) = (used, &entry.region_limit, &entry.region) else { continue };
        let [stored, storable] = [used, limit].map(|amounts| amounts.storage.clone().unwrap_or_default());
        let rest = vec![
            share(stored.variables_mb, storable.variables_mb),
            share(stored.host_volumes_mb, storable.host_volumes_mb),
            share(used.count, limit.count),
        ];
        regions.push([vec![region.clone()], resources(used, limit), rest].concat());
        for (used, limit) in used.node_pools.iter().flatten().zip(limit.node_pools.iter().flatten()) {
            let names = vec![region.clone(), limit.node_pool.clone()];
            pools.push([names, resources(used, limit), vec![share(used.count, limit.count)]].concat());
        }
        for (used, limit) in used.devices.iter().flatten().zip(limit.devices.iter().flatten()) {
            let share = format!("{} / {}", used.count.unwrap_or(0), limit.count.unwrap_or(0));
            devices.push(vec![region.clone(), limit.name.clone(), share]);
        }
    }
    for (title, rows) in
        [("Quota Limits", regions), ("Node Pool Limits", pools), ("Quota Device Limits", devices)]
    {
        if rows.len() > 1 {
            console.line(format!("\n{}\n{}", console.heading(title), output::list(&rows)));
        }
    }
}

fn resources(used: &QuotaResources, limit: &QuotaResources) -> Vec<String> {
    vec![
        share(used.cpu, limit.cpu),
        share(used.cores, limit.cores),
        share(used.memory_mb, limit.memory_mb),
        share(used.memory_max_mb, limit.memory_max_mb),
    ]
}

fn share(used: Option<i64>, limit: Option<i64>) -> String {
    match (used.unwrap_or(0), limit.unwrap_or(0)) {
        (used, 0) => format!("{used} / inf"),
        (used, limit) => format!("{used} / {}", limit.max(0)),
    }
}
