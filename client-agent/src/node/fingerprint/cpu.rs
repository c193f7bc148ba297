//! Detects the usable cores, their clock speed and the total compute.

mod model_name;
mod speed;

use std::fs;
use std::path::Path;

use model::node::{NodeResources, ReservedResources};
use sorting::Inserted;

use super::{Attributes, cgroup, put};
use crate::options::Options;

const CORES: &str = "/sys/devices/system/cpu";
const FIRMWARE_ENTRY: &str = "/sys/firmware/dmi/entries/4-0/raw";
/// Speed that is assumed where neither the kernel nor the firmware names one, MHz; Nomad assumes the same.
const FALLBACK_MHZ: i64 = 1000;

pub(super) fn fingerprint(options: &Options, attributes: &mut Attributes, resources: &mut NodeResources) {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let cores = i64::try_from(cgroup::cores()).unwrap_or(1);
    let configured = options.cpu_total_compute.filter(|total| *total > 0);
    let speeds = speeds(options, &cpuinfo).unwrap_or_else(|| {
        if configured.is_none() {
            tracing::warn!(
                "this machine does not name the speed of its cores, so each counts as {FALLBACK_MHZ} MHz; \
                 set client.cpu_total_compute to the sum of their speeds"
            );
        }
        vec![FALLBACK_MHZ]
    });
    // In a container, tasks may get the time of fewer cores than they run on.
    let measured = speeds.iter().sum::<i64>() * cores / speeds.len() as i64;
    let total = configured.unwrap_or(measured);
    put(attributes, "cpu.arch", runtime::PROCESSOR);
    put(attributes, "cpu.numcores", cores);
    put(attributes, "cpu.frequency", measured / cores);
    put_kinds(attributes, &speeds);
    put(attributes, "cpu.modelname", model_name::of(&cpuinfo));
    put(attributes, "cpu.totalcompute", total);
    resources.cpu_shares = total;
    resources.cpu_cores = cores;
}

/// The speed of each core that the agent may use, or one speed for all, in MHz. Never empty.
fn speeds(options: &Options, cpuinfo: &str) -> Option<Vec<i64>> {
    let of_each = |read: fn(&Path) -> Option<i64>| {
        let cores = cgroup::allowed_cores()?.into_iter();
        cores.map(|core| read(&Path::new(CORES).join(format!("cpu{core}")))).collect::<Option<Vec<_>>>()
    };
    let of_firmware = || {
        let entry = options.asks_firmware.then(|| fs::read(FIRMWARE_ENTRY))?;
        speed::of_firmware(&entry.ok()?)
    };
    of_each(speed::of_core)
        .or_else(|| Some(vec![speed::of_cpuinfo(cpuinfo)?]))
        .or_else(|| of_each(speed::nominal))
        .or_else(|| Some(vec![of_firmware()?]))
}

/// Sets Nomad's attributes for a processor with slow and fast cores. Only the fastest count as fast.
fn put_kinds(attributes: &mut Attributes, speeds: &[i64]) {
    attributes.retain(|key, _| !key.starts_with("cpu.frequency.") && !key.starts_with("cpu.numcores."));
    let (Some(slowest), Some(fastest)) = (speeds.iter().min(), speeds.iter().max()) else { return };
    if slowest == fastest {
        return;
    }
    let fast = speeds.iter().filter(|speed| *speed == fastest).count();
    put(attributes, "cpu.frequency.efficiency", slowest);
    put(attributes, "cpu.frequency.performance", fastest);
    put(attributes, "cpu.numcores.efficiency", speeds.len() - fast);
    put(attributes, "cpu.numcores.performance", fast);
}

/// Withholds reserved and non-reservable cores from tasks, along with their share of the node's MHz.
pub(super) fn reserve(
    options: &Options,
    attributes: &mut Attributes,
    resources: &NodeResources,
    reserved: &mut ReservedResources,
) {
    let allowed = |core: &u16| options.reservable_cores.is_empty() || options.reservable_cores.contains(core);
    let all = 0..u16::try_from(resources.cpu_cores).unwrap_or(u16::MAX);
    reserved.cores = all.filter(|core| options.reserved.cores.contains(core) || !allowed(core)).inserted();
    let kept = reserved.cores.len() as i64;
    reserved.cpu_shares += kept * resources.cpu_shares / resources.cpu_cores.max(1);
    put(attributes, "cpu.reservablecores", resources.cpu_cores - kept);
    put(attributes, "cpu.usablecompute", (resources.cpu_shares - reserved.cpu_shares).max(0));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_and_fast_cores_are_counted_apart() {
        let mut attributes = Attributes::new();
        put_kinds(&mut attributes, &[1800, 1800, 1800, 1800, 2400, 2400]);
        let found: Vec<String> = attributes.iter().map(|(key, value)| format!("{key}={value}")).collect();
        assert_eq!(
            found,
            [
                "cpu.frequency.efficiency=1800",
                "cpu.frequency.performance=2400",
                "cpu.numcores.efficiency=4",
                "cpu.numcores.performance=2"
            ]
        );
        put_kinds(&mut attributes, &[2400, 2400]);
        assert_eq!(attributes, Attributes::new());
    }
}
